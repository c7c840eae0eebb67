import { cleanup, fireEvent, render, screen } from '@testing-library/react'
import { afterEach, expect, test } from 'vitest'
import { Once, preloadParts, soon } from './later'

afterEach(cleanup)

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
