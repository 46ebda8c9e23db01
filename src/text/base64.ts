/**
 * True for padded Base64. `Uint8Array.fromBase64` decodes every such text, but it would also skip whitespace and accept
 * missing padding. A pattern that repeats groups of four would overflow the stack on a long text.
 */
export const isBase64 = (text: string): boolean => text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text)
