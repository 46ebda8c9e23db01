/** The declarations of `@peculiar/x509` and `pkijs` expect these types to be global, as in a browser. */
import type { webcrypto } from 'node:crypto'

declare global {
  type AesCbcParams = webcrypto.AesCbcParams
  type AesCtrParams = webcrypto.AesCtrParams
  type AesDerivedKeyParams = webcrypto.AesDerivedKeyParams
  type AesGcmParams = webcrypto.AeadParams
  type AesKeyAlgorithm = webcrypto.AesKeyAlgorithm
  type AesKeyGenParams = webcrypto.AesKeyGenParams
  type Algorithm = webcrypto.Algorithm
  type AlgorithmIdentifier = webcrypto.AlgorithmIdentifier
  type BufferSource = NodeJS.BufferSource
  type CryptoKeyPair = webcrypto.CryptoKeyPair
  type EcdhKeyDeriveParams = webcrypto.EcdhKeyDeriveParams
  type EcdsaParams = webcrypto.EcdsaParams
  type EcKeyGenParams = webcrypto.EcKeyGenParams
  type EcKeyImportParams = webcrypto.EcKeyImportParams
  type HkdfParams = webcrypto.HkdfParams
  type HmacImportParams = webcrypto.HmacImportParams
  type HmacKeyGenParams = webcrypto.HmacKeyGenParams
  type JsonWebKey = webcrypto.JsonWebKey
  type KeyFormat = webcrypto.KeyFormat
  type KeyUsage = webcrypto.KeyUsage
  type Pbkdf2Params = webcrypto.Pbkdf2Params
  type RsaHashedImportParams = webcrypto.RsaHashedImportParams
  type RsaHashedKeyGenParams = webcrypto.RsaHashedKeyGenParams
  type RsaOaepParams = webcrypto.RsaOaepParams
  type RsaPssParams = webcrypto.RsaPssParams
}

declare module 'pkijs' {
  /** The engine of pkijs lacks these newer methods, and has a `getPublicKey` of its own. */
  type SubtleCrypto = Omit<webcrypto.SubtleCrypto, 'getPublicKey' | `${'en' | 'de'}capsulate${string}`>
}
