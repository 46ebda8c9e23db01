/** Reads a server's whole tree through the client protocol and formats it for comparison. */
import type { Zxid } from '../../../src/core/zxid.js'
import type { Request } from '../../../src/service/request.js'
import { opcodeOf } from '../../../src/wire/client.js'
import { RawConnection } from '../../support/raw.js'
import { showData, showReply } from './reply.js'
import type { Normalizer } from './reply.js'

/** Values need no normalization, because servers that load the same directory agree on zxids, sessions and times. */
const plain: Normalizer = {
  zxid: ({ epoch, counter }: Zxid) => `${epoch}:${counter}`,
  session: String,
  time: (_, timeMs) => String(timeMs),
  password: () => '',
  data: showData,
  token: () => '',
  path: (path) => JSON.stringify(path),
}

/** Replies are formatted from their bytes, so that the comparison does not depend on this project's decoder. */
export class TreeReader extends RawConnection {
  /** Connects and establishes a session. */
  static async start(port: number): Promise<TreeReader> {
    const reader = await TreeReader.open(port)
    await reader.handshake({ timeoutMs: 200_000 })
    return reader
  }

  /** Returns every path that getChildren can reach from the root. */
  async paths(): Promise<readonly string[]> {
    const found = ['/']
    for (const path of found) {
      this.send([{ op: 'getChildren', path, watch: false }])
      const reply = await this.reply('getChildren')
      if (reply.kind !== 'Reply' || reply.body?.op !== 'getChildren') continue
      for (const name of reply.body.children) found.push(path === '/' ? `/${name}` : `${path}/${name}`)
    }
    return found.toSorted()
  }

  /** Returns the data, ACL and stat of each path. */
  async tree(paths: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const tree = new Map<string, string>()
    for (const path of paths)
      tree.set(
        path,
        `${await this.query({ op: 'getData', path, watch: false })} ${await this.query({ op: 'getACL', path })}`,
      )
    return tree
  }

  private async query(request: Request): Promise<string> {
    this.send([request])
    const frame = await this.nextFrame()
    if (frame === undefined) throw new Error('the connection was closed')
    return showReply(frame, opcodeOf(request), plain).replace(/^xid=\S+ zxid=\S+ /, '')
  }
}
