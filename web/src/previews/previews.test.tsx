import { act, cleanup, fireEvent, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { ApiError } from '../api/request'
import { Composer } from '../chat/Composer'
import { Session } from '../state/session'
import { chat, message } from '../testing/samples'
import { withApi } from '../testing/withApi'
import { PAUSE_MS } from './useLinkPreview'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
  sessionStorage.clear()
})

const preview = { url: 'https://example.org/a', domain: 'example.org', title: '<b>Your bank</b>' }

function compose(on: boolean) {
  vi.useFakeTimers()
  const api = {
    linkPreviews: () => Promise.resolve({ on }), previewLink: vi.fn(() => Promise.resolve(preview)), setDesk: () => Promise.resolve(),
    send: vi.fn((_chat: string, _key: string, _text: string, _reply: unknown, _more: { link_preview?: object }) => Promise.resolve(message('alice', 1))),
  }
  const { session } = withApi(api, <Composer chat={chat()} names={new Map()} replyTo={null} editing={null} onReplyEnd={vi.fn()} onEditEnd={vi.fn()} onEditLast={vi.fn()} />)
  session.send = Session.prototype.send
  const field = screen.getByLabelText('Message')
  const write = async (...texts: string[]) => {
    for (const value of texts) {
      fireEvent.change(field, { target: { value } })
      await act(() => vi.advanceTimersByTimeAsync(PAUSE_MS)) // oxlint-disable-line no-await-in-loop
    }
  }
  return { api, write, send: () => act(async () => void fireEvent.keyDown(field, { key: 'Enter' })), sent: () => api.send.mock.calls.map((call) => call[4].link_preview) }
}

it('fetches no half-typed address, and sends the preview that the user has seen', async () => {
  const { api, write, send, sent } = compose(true)
  await write('https://', 'https://e', 'https://example.o', 'https://example.org/', 'https://example.org/a')
  expect(api.previewLink).not.toHaveBeenCalled()
  await write('https://example.org/a ', 'https://example.org/a look')
  expect(api.previewLink).toHaveBeenCalledOnce()
  expect(screen.getByRole('link').textContent).toBe('example.org<b>Your bank</b>')
  await send()
  expect(sent()).toEqual([preview])
})

it('fetches a pasted link, and keeps a dropped preview away', async () => {
  const { write, send, sent } = compose(true)
  await write(preview.url)
  fireEvent.click(screen.getByLabelText('Send without the preview'))
  await write(`${preview.url} look`)
  await send()
  expect(sent()).toEqual([undefined])
})

it('fetches nothing while previews are off', async () => {
  const { api, write } = compose(false)
  await write(preview.url)
  expect(api.previewLink).not.toHaveBeenCalled()
})

it('sends the text alone if the node refuses its preview', async () => {
  const { api, write, send, sent } = compose(true)
  await write(preview.url)
  vi.useRealTimers()
  api.send.mockRejectedValueOnce(new ApiError({ code: 'bad-input', title: 'This preview does not fit the message', detail: '' }))
  await send()
  await waitFor(() => expect(sent()).toEqual([preview, undefined]))
})
