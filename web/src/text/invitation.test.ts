import { afterEach, describe, expect, it } from 'vitest'
import { HOME, publish } from '../testing/published'
import { setLanguage } from '../words/words'
import { invitation, shortInvitation } from './invitation'

const DOWNLOADS = `${HOME}/releases/latest`
const INSTALL_GUIDE = `${HOME}/blob/main/docs/install.md`

afterEach(() => setLanguage('en'))

describe.each(['en', 'de', 'fa'] as const)('an invitation in %s', (language) => {
  const both = (link: string) => {
    publish()
    setLanguage(language)
    return [invitation('Ann', 'Hike', link), shortInvitation(link)] as const
  }

  it('has three steps, and its link only on the last line', () => {
    const link = `demes://join#${'Ab-_9'.repeat(40)}`
    expect(both(link)[0].match(/^\p{Nd}\./gmu)).toHaveLength(3)
    for (const text of both(link)) {
      const lines = text.split('\n')
      expect(lines).toContain(DOWNLOADS)
      expect(lines.pop()).toBe(link)
      // Nothing else looks like an address, to a messenger or to an older release.
      expect(lines.filter((line) => /\w\.\w|:\/\//u.test(line) && line !== DOWNLOADS && line !== INSTALL_GUIDE)).toEqual([])
    }
  })

  it('adds little to the link in a QR code', () => {
    const [, short] = both('')
    expect(new TextEncoder().encode(short).length).toBeLessThan(110)
  })

  it('begins each sentence in its own script, by which messengers choose the direction', () => {
    const sentences = both('').flatMap((text) => text.split('\n')).filter((line) => line.includes(' '))
    const firstLetters = sentences.map((line) => /\p{L}/u.exec(line.replace(/[\u2066-\u2068].*?\u2069/gu, ''))?.[0] ?? '')
    expect(firstLetters.join('')).toMatch(language === 'fa' ? /^\p{sc=Arab}+$/u : /^\p{sc=Latn}+$/u)
  })

  it('names no address while DeMes is published nowhere', async () => {
    setLanguage(language)
    const [whole, short] = [invitation('Ann', 'Hike', 'LINK'), shortInvitation('LINK')]
    expect(whole + short).not.toMatch(/\w\.\w|:\/\//u)
    await expect(whole).toMatchFileSnapshot(`../../../internal/text/pasted/testdata/invitation-unpublished-${language}.txt`)
  })

  it('is what the node’s tests paste', async () => {
    const [whole, short] = both('LINK')
    await expect(whole).toMatchFileSnapshot(`../../../internal/text/pasted/testdata/invitation-${language}.txt`)
    await expect(short).toMatchFileSnapshot(`../../../internal/text/pasted/testdata/invitation-${language}-qr.txt`)
  })
})
