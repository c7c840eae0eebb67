import { expect, it } from 'vitest'
import { isAnimated } from './animation'

const PNG = '\u0089PNG\r\n\u001A\n'
const chunk = (name: string, data = '') => `\0\0\0${String.fromCharCode(data.length)}${name}${data}0000`
const webp = (flags: string) => `RIFF0000WEBPVP8X\n\0\0\0${flags}`

it.each([
  ['an animated PNG', PNG + chunk('IHDR', 'x'.repeat(13)) + chunk('iCCP', 'x'.repeat(200)) + chunk('acTL') + chunk('IDAT'), true],
  ['a PNG that only mentions acTL', PNG + chunk('tEXt', 'acTL') + chunk('IDAT') + chunk('acTL'), false],
  ['a PNG that breaks off', `${PNG}\u00FF\u00FF\u00FF\u00FFIHDR`, false],
  ['an animated WebP', webp('\u0012'), true],
  ['a transparent WebP', webp('\u0010'), false],
  ['an animated AVIF', '\0\0\0 ftypavis', true],
  ['a still AVIF', '\0\0\0 ftypavif', false],
  ['a GIF', 'GIF89a', true],
  ['an empty file', '', false],
])('recognizes %s', async (_, bytes, expected) => {
  expect(await isAnimated(new Blob([Uint8Array.from(bytes, (letter) => letter.charCodeAt(0))]))).toBe(expected)
})
