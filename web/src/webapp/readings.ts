/** Undoes what mail programs, messengers and editors do to a link, as internal/text/pasted/readings.go does. */

/** How many redirects and HTML escapes may be around one link. */
const MAX_WRAPPERS = 4

const HYPHENATION = /[-\u2010]\s+/gu
const SOFT_BREAK = /=\s[\s>]*/gu
const QUOTED_BYTES = /(?:=[0-9A-F]{2})+/gu
const PERCENT_BYTES = /(?:%[0-9A-F]{2})+/giu
const LAYOUT_TAG = /<\/?(?:wbr|br|p|div|span|font|b|i|u|em|strong|code|pre|blockquote|o:p)(?:\s[^<>]*)?\/?>|<\/a>/giu

/** The named entities that occur in or around a link. */
const ENTITIES = new Map(Object.entries({
  amp: '&', lt: '<', gt: '>', quot: '"', nbsp: ' ', shy: '', num: '#', sol: '/', colon: ':', equals: '=', percnt: '%', lowbar: '_', ndash: '–', mdash: '—',
}))

/** What an en dash and an em dash may have replaced. */
const DASHES = [['-', '--'], ['--', '---'], ['-', '-']] as const

/** Decodes runs of bytes, each of which is a sign and two hex digits. */
function decodeBytes(text: string, runs: RegExp): string {
  return text.replace(runs, (run) => new TextDecoder().decode(Uint8Array.from(run.match(/\w\w/gu) ?? [], (hex) => Number.parseInt(hex, 16))))
}

function decodeEntities(text: string): string {
  return text.replace(/&(?:#(\d{1,5}|x[\da-f]{1,4})|([a-z]+));/giu, (entity, code: string | undefined, name: string) =>
    (code === undefined ? ENTITIES.get(name) ?? entity : String.fromCodePoint(Number(`0${code}`))))
}

/** Drops what may stand anywhere in a wrapped line, and writes ligatures, full-width letters and hyphens in their plain form. */
function squeeze(text: string): string {
  return text.normalize('NFKC').replace(/[\s\p{Cf}>|│=\\^`]/gu, '').replace(/[\u2010\u2012\u2212]/gu, '-').replaceAll('\u2015', '—')
}

/** Undoes what is safe to undo: lines, quoting, HTML and percent-encoding. */
function unwrap(text: string): string {
  let inner = squeeze(text.replace(LAYOUT_TAG, ''))
  for (let depth = 0; depth < MAX_WRAPPERS; depth++) inner = squeeze(decodeBytes(decodeEntities(inner), PERCENT_BYTES))
  return inner
}

/** Undoes version 2 of Proofpoint's URL Defense, which writes `-` for `%` and `_` for `/`. */
const undoProofpoint = (text: string) => (text.includes('-3A__') ? unwrap(text.replaceAll('-', '%').replaceAll('_', '/')) : text)

const alsoWith = (all: string[], undo: (text: string) => string) => [...new Set([...all, ...all.map(undo)])]

/** Returns what a text may have been before it was sent around, the likeliest first. A wrong reading is no link. */
export function readings(text: string): string[] {
  const unquoted = alsoWith([text], (each) => decodeBytes(each.replace(SOFT_BREAK, ''), QUOTED_BYTES))
  const unwrapped = alsoWith(unquoted, (each) => each.replace(HYPHENATION, '')).map(unwrap)
  const all = alsoWith(unwrapped, undoProofpoint)
  return [...new Set(DASHES.flatMap(([en, em]) => all.map((each) => each.replaceAll('–', en).replaceAll('—', em))))]
}
