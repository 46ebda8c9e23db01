/** `zab four-letter <word> [host:port]`: what `echo srvr | nc` does, with nothing but Node. */
import { InvalidArgumentError } from 'commander'
import type { Address } from '../../src/shell/configuration/start-configuration.js'
import { showAddress } from '../../src/service/configuration/host.js'
import type { TlsFlags } from '../client/credentials.js'
import { dialOf, withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { CLIENT_ADDRESS, LOCAL_SERVER, readAddress, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { fourLetter, isNotOnWhitelist, SILENT } from '../four-letter.js'

const TIMEOUT_MS = 5000

export const addFourLetter: AddCommand = (program, finish) => {
  const command = program
    .command('four-letter')
    .description('Send a four-letter command, such as srvr or mntr')
    .argument('<word>', 'four letters', readWord)
    .argument('[host:port]', CLIENT_ADDRESS, readAddress)
    .action(async (word: string, address: Address = LOCAL_SERVER, flags: TlsFlags) =>
      finish(await ask(word, address, flags)),
    )
  withExample(withTls(command), 'zab four-letter srvr 127.0.0.1:2181')
}

const ask = async (word: string, address: Address, flags: TlsFlags): Promise<number> => {
  const answer = await fourLetter(address, word, TIMEOUT_MS, dialOf(flags))
  if (answer._tag === 'Left') {
    process.stderr.write(`error: ${showAddress(address)}: ${answer.left}; is a server running there?\n`)
    return EXIT.unknown
  }
  if (answer.right === '') {
    process.stderr.write(`error: ${showAddress(address)}: ${SILENT}; or it does not know ${word}\n`)
    return EXIT.violated
  }
  if (isNotOnWhitelist(answer.right)) {
    const remedy = 'Add it to 4lw.commands.whitelist in the zoo.cfg of that server, and start the server again'
    process.stderr.write(`error: ${showAddress(address)}: ${answer.right.trimEnd()} ${remedy}\n`)
    return EXIT.violated
  }
  process.stdout.write(answer.right.endsWith('\n') ? answer.right : `${answer.right}\n`)
  return EXIT.held
}

const readWord = (text: string): string => {
  if (/^[a-z]{4}$/.test(text)) return text
  throw new InvalidArgumentError('It must be four small letters, such as srvr.')
}
