import { act, cleanup, fireEvent, render, screen, within } from '@testing-library/react'
import { afterEach, expect, test, vi } from 'vitest'
import { later, laterDialog, Once, preloadParts, RETRY_MS, soon } from './later'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
})

const Field = () => <input aria-label="Words" />

test('a preloaded part is shown at once, without another request', async () => {
  let isNodeUp = true
  const Part = soon(() => (isNodeUp ? Promise.resolve(Field) : Promise.reject(new Error('the node has stopped'))))
  await preloadParts()
  isNodeUp = false
  render(<Part />)
  expect(screen.queryByLabelText('Words')).not.toBeNull()
})

test('a part whose preload has failed is loaded when it is shown, and keeps its state through a later preload', async () => {
  let isNodeUp = false
  const Part = soon(() => (isNodeUp ? Promise.resolve(Field) : Promise.reject(new Error('the node has stopped'))))
  await preloadParts()
  isNodeUp = true
  const { rerender } = render(<Part />)
  fireEvent.change(await screen.findByLabelText('Words'), { target: { value: 'duck' } })
  await preloadParts()
  rerender(<Part />)
  expect(screen.getByLabelText<HTMLInputElement>('Words').value).toBe('duck')
})

test('Once mounts its children when they are first needed, and keeps them', () => {
  const { rerender } = render(<Once when={false}><Field /></Once>)
  expect(screen.queryByLabelText('Words')).toBeNull()
  rerender(<Once when><Field /></Once>)
  rerender(<Once when={false}><Field /></Once>)
  expect(screen.queryByLabelText('Words')).not.toBeNull()
})

/** A node that is down until `isUp` is set, and counts the requests for a part. */
function stoppedNode<T>(part: T) {
  const node = { isUp: false, load: vi.fn(() => (node.isUp ? Promise.resolve(part) : Promise.reject(new Error('the node has stopped')))) }
  return node
}

const pass = (ms: number) => act(() => vi.advanceTimersByTimeAsync(ms))

test('a part that fails to load is retried at intervals, and appears when the node is back', async () => {
  vi.useFakeTimers()
  const node = stoppedNode(Field)
  const Part = later(node.load)
  render(<Part />)
  await pass(RETRY_MS - 1)
  expect(screen.getByRole('alert').textContent).toContain('This part can’t be shown.')
  expect(node.load).toHaveBeenCalledTimes(1)
  node.isUp = true
  await pass(1)
  expect(screen.queryByLabelText('Words')).not.toBeNull()
  expect(screen.queryByRole('alert')).toBeNull()
})

test('a dialog that fails to load says so in a dialog, rests while it is closed, and opens when the node is back', async () => {
  vi.useFakeTimers()
  const node = stoppedNode(({ open }: { open: boolean; onClose: () => void }) => open && <Field />)
  const Part = laterDialog(node.load)
  const onClose = vi.fn()
  const { rerender } = render(<Part open onClose={onClose} />)
  await pass(0)
  fireEvent.click(within(screen.getByRole('dialog', { name: 'This part can’t be shown.' })).getByRole('button', { name: 'Close' }))
  expect(onClose).toHaveBeenCalled()
  rerender(<Part open={false} onClose={onClose} />)
  await pass(10 * RETRY_MS)
  expect(document.body.textContent).toBe('')
  expect(node.load).toHaveBeenCalledTimes(1)
  node.isUp = true
  rerender(<Part open onClose={onClose} />)
  await pass(0)
  expect(screen.queryByLabelText('Words')).not.toBeNull()
})
