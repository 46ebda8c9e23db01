/** The one place at which the sequential model learns the settings and limits of the servers that it checks. */
import type { ServerConfig } from '../../src/server/config.js'
import type { Settings } from '../../model/sequential/context.js'

/** Returns every setting of the model, so that none can keep a default that differs from the server's. */
export const modelSettingsOf = ({ service, limits, ephemeralLimitBytes }: ServerConfig): Settings => ({
  hasExtendedTypes: service.hasExtendedTypes,
  hasSasl: service.sasl !== undefined,
  hasX509: service.x509 !== undefined,
  enforcesQuotas: service.enforcesQuotas,
  ephemeralLimitBytes,
  multiReadBytes: limits.multiReadBytes,
})
