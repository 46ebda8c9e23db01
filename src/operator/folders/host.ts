/** What the commands need of the operator's machine. */
import type { Host } from '../../host/host.js'
import type { Certificates } from './certificates.js'

export interface FolderHost extends Pick<Host, 'files' | 'lock' | 'randomBytes'> {
  readonly certificates: Certificates
}
