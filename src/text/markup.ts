/** Escaping for XML, HTML and SVG. */

/** Most control characters and all lone surrogates are invalid in XML 1.0 and HTML. */
const FORBIDDEN = /[^\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/gu

/** Escapes element content or a single-line attribute value. Replaces invalid characters with U+FFFD. */
export const escapeText = (text: string): string =>
  text
    .replace(FORBIDDEN, '\u{FFFD}')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')

/** Escapes an attribute value, including line breaks and tabs, which an XML parser would turn into spaces. */
export const escapeAttribute = (text: string): string =>
  escapeText(text).replaceAll('\n', '&#10;').replaceAll('\r', '&#13;').replaceAll('\t', '&#9;')
