/** This machine, as the commands that write the directory of `zab init` see it. */
import type { FolderHost } from '../../../src/operator/folders/host.js'
import { nodeCertificates } from '../../../src/operator/node/certificates.js'
import { nodeHost } from '../../../src/shell/node/host.js'

export const folderHost: FolderHost = { ...nodeHost, certificates: nodeCertificates }
