/** Limits of HTTP requests that masters and data nodes share. */

export const httpBodyBytesMax: number = 1024 * 1024;
/** A longer text in an HTTP error loses its middle, and a longer list its end. */
export const errorTextLengthMax: number = 32 * 1024;
export const errorItemsCountMax = 10_000;
/** Total length of the names with date math in one list. They are resolved without a pause. */
export const dateMathLengthMax = 16_384;
/** An index expression in a path must fit into the header of a request. */
export const httpPathPartLengthMax: number = 16 * 1024;
/**
 * Maximum number of parts with `*` in an index expression, because each is compared with all
 * indices.
 */
export const indexPatternsMax = 32;
export const filterPathLengthMax = 1_024;
/** Longer values in an HTTP response are filtered and written member by member. */
export const wholeValueLengthMax: number = 8 * 1024;
/** The largest body that a data node accepts. */
export const nodeBodyBytesMax: number = 100 * 2 ** 20;
