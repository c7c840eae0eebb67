import { render } from '@testing-library/react'
import { expect, it } from 'vitest'
import { plainDraft } from '../text/plain'
import { OwnWords } from './OwnWords'

it('shows no marks in a preview, and leaves other signs', () => {
  const { container } = render(<OwnWords isPreview>{plainDraft('**a** at ~~nine~~ _ten_, in my_file_name: 2 ** 3')}</OwnWords>)
  expect(container.firstElementChild?.innerHTML).toBe('a at <s>nine</s> ten, in my_file_name: 2 ** 3')
})
