/** Undoes what mail programs, messengers and editors do to a link, as internal/text/pasted/readings.go does. */

/** How often one link may be percent-encoded: by the address of a browser app, and by redirects. */
const MAX_WRAPPERS = 4

const HYPHENATION = /[-\u2010]\s+/gu
const PERCENT_BYTES = /(?:%[0-9A-F]{2})+/giu

/** What an en dash and an em dash may have replaced. */
const DASHES = [['-', '--'], ['--', '---'], ['-', '-']] as const

/** Undoes percent-encoding. Unlike decodeURIComponent, it leaves alone what only looks like the start of an escape. */
function decodePercents(text: string): string {
  return text.replace(PERCENT_BYTES, (run) => new TextDecoder().decode(Uint8Array.from(run.match(/\w\w/gu) ?? [], (hex) => Number.parseInt(hex, 16))))
}

/** Drops what may stand anywhere in a wrapped line, and writes ligatures, full-width letters and hyphens in their plain form. */
function squeeze(text: string): string {
  return text.normalize('NFKC').replace(/[\s\p{Cf}>|│=\\^`]/gu, '').replace(/[\u2010\u2012\u2212]/gu, '-').replaceAll('\u2015', '—')
}

/** Undoes what is safe to undo: lines, quoting and percent-encoding. */
function unwrap(text: string): string {
  let inner = squeeze(text)
  for (let depth = 0; depth < MAX_WRAPPERS; depth++) inner = squeeze(decodePercents(inner))
  return inner
}

/** Returns what a text may have been before it was sent around, the likeliest first. A wrong reading is no link. */
export function readings(text: string): string[] {
  const all = [text, text.replace(HYPHENATION, '')].map(unwrap)
  return [...new Set(DASHES.flatMap(([en, em]) => all.map((each) => each.replaceAll('–', en).replaceAll('—', em))))]
}
