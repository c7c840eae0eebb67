import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { withApi } from '../testing/withApi'
import { WaitingJoins } from './WaitingJoins'

afterEach(cleanup)

it('removes the device that a join waits for, after asking', async () => {
  const all = { devices: [{ device: 'new', this: true }, { device: 'lost' }] }
  const revokeDevice = vi.fn<() => Promise<object>>().mockResolvedValue(all)
  const { session } = withApi({ devices: async () => all, revokeDevice }, <WaitingJoins />)
  act(() => {
    session.store.dispatch({ type: 'connection', to: 'open', at: 0 })
    session.store.dispatch({ type: 'joins', joins: [{ join: 'j', state: 'waiting', awaited_devices: ['lost'], tried: [] }] })
  })
  fireEvent.click(await screen.findByRole('button', { name: 'Remove the lost device…' }))
  expect(revokeDevice).not.toHaveBeenCalled()
  fireEvent.click(await screen.findByRole('button', { name: 'Remove' }))
  expect(revokeDevice.mock.calls).toEqual([['lost']])
})
