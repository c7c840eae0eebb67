import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { chat, message } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { ScheduledDialog } from './ScheduledDialog'
import { ScheduledLine, ScheduledSign } from './ScheduledLine'

afterEach(cleanup)

const waiting = message('alice', 1, { sent_at: '2020-01-01T08:00:30Z' })
const overdue = { ...waiting, problem: { code: 'overdue', title: 'DeMes was not running at this time', detail: '' } }

it('asks about a message that was not sent, above the field and in the list', async () => {
  const list = vi.fn(() => Promise.resolve([waiting]))
  const both = (tag: string) => {
    const shown = chat({ desk: { ...chat().desk, scheduled: 1, scheduled_tag: tag } })
    return <><ScheduledLine chat={shown} /><ScheduledSign chat={shown} /></>
  }
  const { draw } = withApi({ scheduled: { list } }, both('a'))
  await screen.findByText(/^1 scheduled message/u)
  list.mockResolvedValue([overdue])
  draw(both('b'))
  expect((await screen.findByRole('alert')).textContent).toMatch(/was not sent/u)
  screen.getByText('Not sent')
})

it('changes the text of an overdue message without sending it, and takes no past time', () => {
  const change = vi.fn(() => new Promise(() => undefined))
  withApi({ scheduled: { change } }, <ScheduledDialog messages={[overdue]} open onClose={vi.fn()} />)
  fireEvent.click(screen.getByText('Change'))
  const time = screen.getByLabelText<HTMLInputElement>('Send at')
  const { value } = time
  fireEvent.change(time, { target: { value: '2021-01-01T08:00' } })
  expect(screen.getByText('Save').getAttribute('aria-disabled')).toBe('true')
  fireEvent.change(time, { target: { value } })
  fireEvent.change(screen.getByLabelText('Text'), { target: { value: 'sorry' } })
  fireEvent.submit(time)
  expect(change).toHaveBeenCalledWith(overdue, { text: 'sorry', send_at: undefined })
})
