import { render } from '@testing-library/react'
import { expect, it } from 'vitest'
import { MessageText } from '../chat/MessageText'
import { plainDraft } from '../text/plain'
import { OwnWords } from './OwnWords'

it('shows no marks in a preview, and leaves other signs', () => {
  const { container } = render(<OwnWords isPreview>{plainDraft('**a** at ~~nine~~ _ten_, in my_file_name: 2 ** 3')}</OwnWords>)
  expect(container.firstElementChild?.innerHTML).toBe('a at <s>nine</s> ten, in my_file_name: 2 ** 3')
})

it.each([
  ['اتصل على +20 100 555 0177 غدا', ['+20 100 555 0177']],
  ['رقمي 010-0555-0177، أو +1 (555) 010\u00A00177.', ['010-0555-0177', '+1 (555) 010\u00A00177']],
  ['رقمي ٠١٠ ٠٥٥٥ ٠١٧٧', ['٠١٠ ٠٥٥٥ ٠١٧٧']],
  ['رقمي +201005550177', ['+201005550177']],
  ['الأسعار 100 200 300 400', []],
  ['يوم 01 02 2027 بين 08 - 10، و +5 درجات', []],
  ['call +20 100 555 0177', []],
])('keeps the groups of the phone numbers of %j in order', (text, numbers) => {
  for (const shown of [<OwnWords key="preview">{text}</OwnWords>, <MessageText key="message" text={text} />]) {
    const { container } = render(shown)
    expect([...container.querySelectorAll('bdo[dir=ltr]')].map((number) => number.textContent)).toEqual(numbers)
    expect(container.textContent).toBe(text)
  }
})
