/**
 * Checks a link before it can be clicked: it must lead where it seems to.
 */
const SCHEMES = new Set(['http:', 'https:', 'mailto:'])

/** Host names that cannot be taken for one in ASCII: in scripts without Latin lookalikes, with Europe's common accents, or all in Cyrillic. */
const UNMISTAKABLE = [
  /^[!-~à-öø-ÿāăąćčďđēėęěğīįłńňőœřśşšťūůűźżžșț]*$/u,
  /^(?:(?:[a-z0-9-]+|[\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Hang}ー]{2,}|[\p{sc=Arab}\p{sc=Deva}\p{sc=Thai}]{2,})(?:[.:]|$))*$/u,
  /^(?:www\.)?(?:[\p{sc=Cyrl}0-9-]+\.)+(?:рф|укр|бел|срб|бг|мкд|қаз|мон|рус)(?::\d+)?$/u,
]

/** Returns how to show a link, or null if it must stay text. Host names with lookalike letters are shown in ASCII. */
export function addressOf(text: string, href: string): { text: string; href: string } | null {
  if (!URL.canParse(href)) return null
  const url = new URL(href)
  if (!SCHEMES.has(url.protocol) || url.username !== '' || url.password !== '') return null
  if (url.protocol === 'mailto:') return url.pathname.includes('@') ? { text, href: url.href } : null
  const authority = text.replace(/^[a-z]+:\/\//iu, '').split(/[/?#]/u, 1)[0] ?? ''
  const plain = UNMISTAKABLE.some((host) => host.test(authority.toLowerCase()))
  return { text: plain ? text : url.href, href: url.href }
}
