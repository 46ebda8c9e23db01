/** `zab four-letter <word> [host:port]` sends a four-letter command, like `echo srvr | nc host port`. */
import { InvalidArgumentError } from 'commander'
import type { Address } from '../../../src/service/configuration/host.js'
import { showAddress } from '../../../src/service/configuration/host.js'
import type { TlsFlags } from '../client/credentials.js'
import { dialOf, withTls } from '../client/credentials.js'
import type { AddCommand } from '../command.js'
import { CLIENT_ADDRESS, LOCAL_SERVER, readAddress, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { fourLetter, isNotOnWhitelist, CLOSED_WITHOUT_RESPONSE } from '../../../src/shell/client/four-letter.js'
import { reportError } from '../output.js'

const TIMEOUT_MS = 5000

/** Registers `zab four-letter`. */
export const addFourLetter: AddCommand = (program, finish) => {
  const command = program
    .command('four-letter')
    .description('Send a four-letter command, such as srvr or mntr')
    .argument('<word>', 'four-letter command to send', readWord)
    .argument('[host:port]', CLIENT_ADDRESS, readAddress)
    .action(async (word: string, address: Address = LOCAL_SERVER, flags: TlsFlags) =>
      finish(await send(word, address, flags)),
    )
  withExample(withTls(command), 'zab four-letter srvr 127.0.0.1:2181')
}

/** Sends the command and prints the response, or an error with advice. Returns the exit code. */
const send = async (word: string, address: Address, flags: TlsFlags): Promise<number> => {
  const response = await fourLetter(address, word, TIMEOUT_MS, dialOf(flags))
  const fail = (why: string, exitCode: number): number => reportError(`${showAddress(address)}: ${why}`, exitCode)
  if (response._tag === 'Left')
    return fail(`${response.left}. Check that a server is running at that address`, EXIT.unknown)
  if (response.right === '')
    return fail(`${CLOSED_WITHOUT_RESPONSE}. Otherwise, check that the server supports ${word}`, EXIT.violated)
  if (isNotOnWhitelist(response.right)) {
    const remedy = 'Add it to 4lw.commands.whitelist in zoo.cfg and restart the server'
    return fail(`${response.right.trimEnd()} ${remedy}`, EXIT.violated)
  }
  process.stdout.write(response.right.endsWith('\n') ? response.right : `${response.right}\n`)
  return EXIT.held
}

const readWord = (text: string): string => {
  if (/^[a-z]{4}$/.test(text)) return text
  throw new InvalidArgumentError('Expected four lowercase letters, such as srvr.')
}
