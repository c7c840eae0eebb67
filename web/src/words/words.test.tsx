import { cleanup, render } from '@testing-library/react'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { sizeText } from '../files/size'
import { formatDate, formatList, formatNumber } from '../text/time'
import { catalogues } from './catalogues'
import { locale, preferredLanguage, tRich, setLanguage, t } from './words'

afterEach(() => {
  cleanup()
  vi.restoreAllMocks()
  setLanguage('en')
})

describe('a text', () => {
  it('has forms for one and many', () => {
    expect([t('{n} devices', { n: 1 }), t('{n} devices', { n: 2 })]).toEqual(['1 device', '2 devices'])
    vi.spyOn(navigator, 'languages', 'get').mockReturnValue(['de-DE'])
    setLanguage('de')
    expect([t('{n} devices', { n: 1 }), t('{n} devices', { n: 1200 })]).toEqual(['1 Gerät', '1.200 Geräte'])
  })

  it('puts elements where the language wants them, and values never become markup', () => {
    setLanguage('de')
    const { container } = render(<p>{tRich('Waiting for {name} to start the chat.', { name: <b>{'<i>Ann</i>'}</b> })}</p>)
    expect(container.innerHTML).toBe('<p>Warten, bis <b>&lt;i&gt;Ann&lt;/i&gt;</b> den Chat startet.</p>')
  })

  it('turns the page round for who reads from the right', () => {
    setLanguage('fa')
    expect([document.documentElement.dir, document.documentElement.lang]).toEqual(['rtl', 'fa'])
    expect(t('{n} selected', { n: 12 })).toBe('۱۲ انتخاب شد')
    setLanguage('en')
    expect(document.documentElement.dir).toBe('ltr')
  })

  it('follows the browser where the page speaks its language', () => {
    const wanted = [['tlh', 'de-AT', 'en'], ['tlh'], ['pt-PT'], ['zh-CN'], ['zh-TW', 'fr'], ['en-US@posix', 'ru']]
    expect(wanted.map(preferredLanguage)).toEqual(['de', 'en', 'pt', 'zh-Hans', 'fr', 'ru'])
  })

  it('has all the plural forms of its language', () => {
    setLanguage('ru')
    expect([21, 3, 5].map((n) => t('{n} devices', { n }))).toEqual(['21 устройство', '3 устройства', '5 устройств'])
  })

  it('falls back to English, with the English plural', () => {
    vi.spyOn(catalogues, 'get').mockReturnValue({ texts: {}, sentences: {} })
    setLanguage('ru')
    expect([1, 21].map((n) => t('{n} devices', { n }))).toEqual(['1 device', '21 devices'])
  })

  it('keeps the user’s clock in another language', () => {
    const finnish = new Intl.DateTimeFormat('fi', { hour: 'numeric' }).resolvedOptions()
    vi.spyOn(navigator, 'languages', 'get').mockReturnValue(['fi', 'en'])
    vi.spyOn(Intl.DateTimeFormat.prototype, 'resolvedOptions').mockReturnValue(finnish)
    setLanguage('en')
    expect(locale()).toBe('en-FI-u-hc-h23')
  })

  it.each([
    [['pt-BR', 'pt', 'en-US', 'en'], 'en', '1.000', '18,2 MB', '12 March 2024'],
    [['ru-RU', 'ru', 'en-US', 'en'], 'en', '1\u00A0000', '18,2 MB', '12 March 2024'],
    [['de-DE'], 'zh-Hans', '1.000', '18,2 MB', '2024年3月12日'],
    [['en-US', 'en'], 'de', '1,000', '18.2 MB', '12. März 2024'],
    [['en-US', 'en'], 'en', '1,000', '18.2 MB', 'March 12, 2024'],
    [['ar-EG'], 'en', '1,000', '18.2 MB', '12 March 2024'],
  ])('follows the region of %j in %s', (wanted, language, thousand, size, date) => {
    const own = new Intl.DateTimeFormat(wanted[0], { hour: 'numeric' }).resolvedOptions()
    vi.spyOn(navigator, 'languages', 'get').mockReturnValue(wanted)
    vi.spyOn(Intl.DateTimeFormat.prototype, 'resolvedOptions').mockReturnValue(own)
    setLanguage(language)
    expect([formatNumber(1000), sizeText(18.2e6), formatDate('2024-03-12T12:00:00')]).toEqual([thousand, size, date])
  })

  it('lists names as the language does', () => {
    setLanguage('de')
    expect(formatList(['Ann', 'Bo', 'Cy'])).toBe('Ann, Bo und Cy')
  })
})
