import { expect, it } from 'vitest'
import { pastedFiles } from './pasted'

const picture = new File([''], 'image.png', { type: 'image/png' })
const photo = new File([''], 'Café.jpg', { type: 'image/jpeg' })
const document = new File([''], 'a.pdf', { type: 'application/pdf' })
const IMG = '<meta charset="utf-8"><img src="https://example.org/a.png" alt="A lake">'

it.each<[string, 'text' | 'files', File[], Record<string, string>]>([
  ['text of a word processor', 'text', [picture], { plain: 'Hello', html: '<html><head><style>p {}</style></head><p>Hello</p></html>', rtf: '{}' }],
  ['cells of a spreadsheet', 'text', [picture], { plain: '1\t2\r\n', html: '<table><tr><td>1</td><td>2</td></tr></table>' }],
  ['a cell with an address', 'text', [picture], { plain: 'https://example.org/', html: '<table><td>https://example.org/</td></table>' }],
  ['text of a slide', 'text', [picture], { plain: 'Plans', rtf: '{}' }],
  ['text and a picture of it', 'text', [picture], { plain: 'Plans' }],
  ['a part of a web page with a picture', 'text', [picture], { plain: 'A lake', html: `${IMG}<p>A lake</p>` }],
  ['a screenshot', 'files', [picture], {}],
  ['a picture of a web page', 'files', [picture], { html: IMG }],
  ['a picture of a web page with its address', 'files', [picture], { plain: 'https://example.org/a.png', html: IMG }],
  ['a picture of a web page with its description', 'files', [picture], { plain: 'A lake', html: `<!--StartFragment-->${IMG}<!--EndFragment-->` }],
  ['a picture that is a part of its markup', 'files', [picture], { plain: 'A lake', html: `<img src="data:image/png;base64,${'A'.repeat(50_000)}">` }],
  ['a picture with only its address', 'files', [picture], { plain: 'https://example.org/a.png' }],
  ['a picture of a document', 'files', [picture], { plain: '\uFFFC\r\n', html: `<p>${IMG}</p>`, rtf: '{}' }],
  ['a file with its decomposed name', 'files', [photo], { plain: 'Cafe\u0301.jpg' }],
  ['files with their names without endings', 'files', [picture, photo], { plain: 'image\rCafé' }],
  ['a file with its path', 'files', [photo], { plain: '/home/ann/Café.jpg' }],
  ['a file with its path on Windows', 'files', [photo], { plain: 'C:\\Users\\Ann\\Café.jpg' }],
  ['a file with words of the file manager', 'files', [photo], { plain: 'x-special/nautilus-clipboard\ncopy\nfile:///home/ann/Caf%C3%A9.jpg\n' }],
  ['a document with its title', 'files', [document], { plain: 'Report' }],
])('pastes %s as %s', (_, as, files, forms) => {
  const clipboard = { files, types: Object.keys(forms).map((form) => `text/${form}`), getData: (type: string) => forms[type.slice('text/'.length)] ?? '' }
  expect(pastedFiles(clipboard)).toEqual(as === 'files' ? files : [])
})
