/** Serves the explainer on the loopback interface. */
import type { Server } from 'node:http'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { problemOf } from '../../src/host/runtime/problem.js'

const LOOPBACK = '127.0.0.1'

export interface PageServer {
  readonly url: string
  readonly server: Server
}

/** Serves `page` over HTTP and returns its URL. Port 0 selects a free port. Returns Left if listening fails. */
export const servePage = (page: string, port: number): Promise<Either<string, PageServer>> =>
  new Promise((resolve) => {
    const server = createServer(({ url, method }, response) => {
      // Chat programs and mail programs append a query to the links that they pass on.
      const isPage = url?.split('?', 1)[0] === '/' && (method === 'GET' || method === 'HEAD')
      response.writeHead(isPage ? 200 : 404, {
        'content-type': 'text/html; charset=utf-8',
        'cache-control': 'no-store',
      })
      response.end(isPage ? page : undefined)
    })
    server.on('error', (error) =>
      resolve(left(`cannot listen on port ${port}: ${problemOf(error)}. Choose another port with --port.`)),
    )
    server.listen(port, LOOPBACK, () => {
      // The address of a TCP server is never a string.
      const { port: boundPort } = server.address() as AddressInfo
      resolve(right({ url: `http://${LOOPBACK}:${boundPort}/`, server }))
    })
  })
