/** The supported cipher suites. All provide authenticated encryption and forward secrecy. */

/** Maps IANA names, which Java and zoo.cfg use, to OpenSSL names. Listed in order of preference. */
const SUITES = {
  TLS_AES_256_GCM_SHA384: 'TLS_AES_256_GCM_SHA384',
  TLS_CHACHA20_POLY1305_SHA256: 'TLS_CHACHA20_POLY1305_SHA256',
  TLS_AES_128_GCM_SHA256: 'TLS_AES_128_GCM_SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
}

const BY_NAME: ReadonlyMap<string, string> = new Map(Object.entries(SUITES))

export const cipherSuites: readonly string[] = [...BY_NAME.keys()]

/** Converts IANA names to an OpenSSL cipher list, omitting unsupported suites. */
export const opensslNames = (names: readonly string[]): string =>
  names.flatMap((name) => BY_NAME.get(name) ?? []).join(':')
