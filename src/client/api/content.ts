/** The data that applications see. */
import type { NodeBuffer } from './client.js'

/** Pure code otherwise avoids Node's `Buffer`. Applications expect one, and creating it has no side effect. */
declare const Buffer: { readonly from: (memory: ArrayBuffer) => NodeBuffer }

/** Copies the data of a response, because the caller may modify it or keep it for long. */
export const bufferOf = (data: Uint8Array | null): NodeBuffer => Buffer.from(new Uint8Array(data ?? []).buffer)
