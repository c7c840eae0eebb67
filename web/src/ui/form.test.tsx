import { act, cleanup, fireEvent, render, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { Button } from './Button'
import { Choice } from './Choice'
import { Dialog } from './Dialog'
import { Form, Submit } from './Form'

afterEach(cleanup)

const send = () => screen.getByRole('button', { name: 'Send' })

it('submits once until its request has ended', async () => {
  const request = Promise.withResolvers<void>()
  const onSubmit = vi.fn(() => request.promise)
  render(<Form onSubmit={onSubmit}><Submit>Send</Submit></Form>)
  act(() => [1, 2].forEach(() => send().click()))
  expect([onSubmit.mock.calls.length, send().getAttribute('aria-disabled')]).toEqual([1, 'true'])
  await act(async () => request.resolve())
  await act(async () => send().click())
  expect(onSubmit).toHaveBeenCalledTimes(2)
})

it('says why it cannot be submitted', () => {
  const onSubmit = vi.fn()
  const { rerender } = render(<Form isIncomplete onSubmit={onSubmit}><Submit>Send</Submit></Form>)
  expect(screen.queryByRole('alert')).toBeNull()
  fireEvent.click(send())
  expect(screen.getByRole('button', { description: 'Fill in the form first.' })).toBe(send())
  rerender(<Form obstacle="Too many." onSubmit={onSubmit}><Submit>Send</Submit></Form>)
  fireEvent.click(send())
  expect([screen.getByRole('alert').textContent, onSubmit.mock.calls]).toEqual(['Too many.', []])
})

it('ignores the second click of a double click', () => {
  const onClick = vi.fn()
  render(<Button onClick={onClick}>Send</Button>)
  for (const detail of [1, 2]) fireEvent.click(send(), { detail })
  expect(onClick).toHaveBeenCalledOnce()
})

it('does nothing in a dialog that is closing', async () => {
  const onSubmit = vi.fn()
  const dialog = (open: boolean) => <Dialog open={open} onClose={() => {}} title="Place"><Form onSubmit={onSubmit}><Submit>Send</Submit></Form></Dialog>
  const { rerender } = render(dialog(true))
  const button = await screen.findByRole('button', { name: 'Send' })
  Object.assign(screen.getByRole('dialog'), { getAnimations: () => [{ finished: new Promise(() => {}) }] })
  rerender(dialog(false))
  expect(button.isConnected).toBe(true)
  fireEvent.click(button)
  expect(onSubmit).not.toHaveBeenCalled()
})

it('applies nothing while the keys browse a list', async () => {
  const onChoose = vi.fn()
  render(<Choice value="a" onChoose={onChoose}>{['a', 'b', 'c'].map((each) => <option key={each}>{each}</option>)}</Choice>)
  const list = screen.getByRole('combobox')
  for (const value of ['b', 'c']) {
    fireEvent.keyDown(list, { key: 'ArrowDown' })
    fireEvent.change(list, { target: { value } })
  }
  expect(onChoose).not.toHaveBeenCalled()
  await act(async () => screen.getByRole('button', { name: 'Set' }).click())
  expect(onChoose.mock.calls).toEqual([['c']])
})
