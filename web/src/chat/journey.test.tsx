import { cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import { PrivacyPart } from '../account/PrivacyPart'
import type { Message, Privacy, Trace } from '../api/types'
import { draw } from '../testing/draw'
import { message } from '../testing/samples'
import { Journey } from './Journey'
import { InfoDialog } from './MessageInfo'

afterEach(cleanup)

function drawWith(api: object, part: ReactNode) {
  const { session, draw: again } = draw(<div />)
  Object.defineProperty(session, 'api', { value: api })
  again(part)
}

const [ada, bo] = [{ device: 'aaaa1', name: 'Ada' }, { device: 'bbbb1', name: 'Bo' }]
const step = (who: typeof ada, what: string, after: number) => ({ ...who, what, at: '2026-01-01T00:00:00Z', after_ms: after, error_ms: 2 })

it('reads a journey device by device, and wakes nobody unasked', async () => {
  const journey: Trace = {
    message: 'aaaa1/3',
    steps: [step(ada, 'sealed', 0), { ...step(ada, 'sent', 2), to: bo }, { ...step(bo, 'received', 42), from: ada, hop_ms: 40 }, step(bo, 'settled', 600_000)],
    missing: [{ device: 'cccc1', name: 'Bo', reason: 'asleep' }],
  }
  const trace = vi.fn(async () => journey)
  drawWith({ trace }, <Journey message={{ chat: 'ducks', id: 'aaaa1/3' } as Message} names={new Map()} me="aaaa1" />)
  const stops = await screen.findAllByRole('listitem')
  expect(stops.map((stop) => stop.textContent?.replace(/\p{Cf}/gu, '').trim())).toEqual([
    'Ada (you) sealed 0.0 ms.',
    'Bo (bbbb) from Ada in 40 msarrived 42 ms. settled 10 minutes.',
    'Bo (cccc) Is asleep, and was not asked',
  ])
  expect(trace.mock.calls).toEqual([['ducks', 'aaaa1/3', false]])
  fireEvent.click(await screen.findByRole('button', { name: 'Also ask sleeping devices' }))
  expect(trace).toHaveBeenLastCalledWith('ducks', 'aaaa1/3', true)
})

it('asks for a journey only when the details are opened', async () => {
  const trace = vi.fn(async () => ({ message: 'aaaa1/3', steps: [step(ada, 'sealed', 0)], missing: [] }))
  drawWith({ trace }, <InfoDialog message={message('bob', 1)} names={new Map()} me="aaaa1" onClose={() => undefined} />)
  expect(trace).not.toHaveBeenCalled()
  fireEvent.click(screen.getByRole('button', { name: 'Details' }))
  await screen.findByText('0.0 ms')
})

it('hides the times of this device', async () => {
  const setPrivacy = vi.fn(async (wanted: Privacy) => wanted)
  drawWith({ privacy: async () => ({ hide_times: false }), setPrivacy }, <PrivacyPart />)
  fireEvent.click(await screen.findByRole('checkbox', { name: 'Hide when messages reach this device' }))
  expect(setPrivacy).toHaveBeenCalledWith({ hide_times: true })
  expect(await screen.findByRole('checkbox', { checked: true })).toBeTruthy()
})
