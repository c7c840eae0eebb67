import { cleanup, fireEvent, render, screen } from '@testing-library/react'
import { useRef, useState } from 'react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { preloadParts } from '../ui/later'
import { EmojiButton } from './EmojiButton'

vi.mock('../emoji/EmojiPicker', () => ({
  EmojiPicker: ({ onChoose }: { onChoose: (emoji: string) => void }) => <button type="button" onClick={() => onChoose('🦆')}>duck</button>,
}))
beforeAll(preloadParts)
afterEach(cleanup)

function Line() {
  const field = useRef<HTMLTextAreaElement>(null)
  const [text, setText] = useState('ab')
  return (
    <div className="composer">
      <textarea ref={field} aria-label="Message" value={text} onChange={(event) => setText(event.target.value)} />
      <EmojiButton field={field} text={text} onChange={setText} />
    </div>
  )
}

function open() {
  render(<Line />)
  const field = screen.getByRole<HTMLTextAreaElement>('textbox')
  field.setSelectionRange(1, 1)
  fireEvent.click(screen.getByRole('button', { name: 'Emoji' }))
  return field
}

it('stays open for more emoji, until Escape leads back to the field', () => {
  const field = open()
  fireEvent.click(screen.getByText('duck'))
  fireEvent.click(screen.getByText('duck'))
  expect(field.value).toBe('a🦆🦆b')
  fireEvent.keyDown(screen.getByText('duck'), { key: 'Escape' })
  expect([screen.queryByRole('dialog'), document.activeElement]).toEqual([null, field])
})

it.each([
  ['the message is sent', (field: HTMLElement) => fireEvent.change(field, { target: { value: '' } })],
  ['the user clicks elsewhere', () => fireEvent.click(document.body)],
])('closes when %s', (_, act) => {
  act(open())
  expect(screen.queryByRole('dialog')).toBeNull()
})
