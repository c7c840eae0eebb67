import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { ApiError } from '../api/request'
import { withApi } from '../testing/withApi'
import { PlaceCard } from './PlaceCard'
import { PlaceDialog } from './PlaceDialog'
import { PAUSE_MS } from './usePastedPlace'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
})

const wait = (ms: number) => act(() => vi.advanceTimersByTimeAsync(ms))
const SLOW_MS = 5000

/** Opens the dialog with a node that takes a number for a latitude, and is slow to answer for 1. */
function open() {
  vi.useFakeTimers()
  const readPlace = async (text: string) => {
    if (text === '1') await new Promise((done) => void setTimeout(done, SLOW_MS))
    if (Number.isNaN(Number(text))) throw new ApiError({ status: 400, code: 'bad-input', title: 'This is not a place', detail: '' })
    return { latitude: Number(text), longitude: 13, text: `geo:${text},13` }
  }
  const onSend = vi.fn()
  withApi({ readPlace }, <PlaceDialog open onSend={onSend} onClose={vi.fn()} />)
  const field = screen.getByLabelText('Link of a map, or coordinates')
  return { onSend, paste: (value: string) => fireEvent.change(field, { target: { value } }), enter: () => fireEvent.keyDown(field, { key: 'Enter' }) }
}

it('sends only the place that it shows', async () => {
  const { onSend, paste, enter } = open()
  paste('52')
  await wait(PAUSE_MS)
  expect(screen.getByRole('link').textContent).toContain('52, 13')
  paste('48')
  expect(screen.queryByRole('link')).toBeNull()
  enter()
  await wait(0)
  expect(screen.getByRole('link').textContent).toContain('48, 13')
  expect(onSend).not.toHaveBeenCalled()
  fireEvent.change(screen.getByLabelText('Label (optional)'), { target: { value: 'the car' } })
  enter()
  expect(onSend.mock.calls).toEqual([['geo:48,13\nthe car']])
})

it('keeps a refusal when an earlier text is answered late', async () => {
  const { onSend, paste, enter } = open()
  paste('1')
  await wait(PAUSE_MS)
  paste('Berlin')
  await wait(SLOW_MS)
  enter()
  await wait(0)
  expect(screen.getByRole('alert').textContent).toContain('This is not a place')
  expect(screen.getByRole('button', { name: 'Send' }).getAttribute('aria-disabled')).toBe('true')
  expect(onSend).not.toHaveBeenCalled()
})

it('heads a place with its label', () => {
  const { container } = withApi({}, <PlaceCard place={{ latitude: 52.52, longitude: 13.405, label: 'The station' }} />)
  expect(container.querySelector('.link-title')?.textContent).toBe('The station')
  expect(container.textContent).toContain('52.52, 13.405')
})
