import type { Catalogue } from './forms'

/** The languages that are loaded. English needs no entry. */
export const catalogues = new Map<string, Catalogue>()
