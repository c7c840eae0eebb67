import { act, cleanup, fireEvent, render, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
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

it('names what it lacks, or says why else it cannot be submitted', () => {
  const onSubmit = vi.fn()
  const fields = <><label>Name<input defaultValue="Ann" /></label><label>Title<input /></label><Submit>Send</Submit></>
  const { rerender } = render(<Form isIncomplete onSubmit={onSubmit}>{fields}</Form>)
  expect(screen.queryByRole('alert')).toBeNull()
  fireEvent.click(send())
  expect(screen.getByRole('button', { description: /^Still needed: .?Title/u })).toBe(send())
  expect(document.activeElement).toBe(screen.getByLabelText('Title'))
  fireEvent.change(screen.getByLabelText('Title'), { target: { value: 'Hike' } })
  expect(screen.queryByRole('alert')).toBeNull()
  rerender(<Form obstacle="Too many." onSubmit={onSubmit}>{fields}</Form>)
  fireEvent.click(send())
  expect([screen.getByRole('alert').textContent, onSubmit.mock.calls]).toEqual(['Too many.', []])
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
