import { Blob as NodeBlob, File as NodeFile } from 'node:buffer'
import { act, cleanup, fireEvent, render, screen, waitFor } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { CLOSED_SINCE, closesNetwork } from '../apps/closed'
import { Attachments } from '../files/Attachments'
import { releaseMicrophone, takeMicrophone } from '../files/soundOwner'
import { saveFile } from '../save/save'
import { ShareDialog } from '../share/ShareDialog'
import { canNotify } from '../notifications/notify'
import { storedDraft } from '../state/storage'
import { draw } from '../testing/draw'
import { chat, node } from '../testing/samples'
import { connectToApp, saveInApp } from './android'
import { StayConnected } from './StayConnected'

afterEach(() => {
  cleanup()
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
  delete window.demesPort
})

type Answer = (word: string, values: URLSearchParams) => string

/** Draws the page in an app that answers its requests, and notes their words. */
function inFakeApp(id: string, answer: Answer) {
  vi.stubGlobal('Blob', NodeBlob)
  vi.stubGlobal('File', NodeFile)
  vi.spyOn(navigator, 'userAgent', 'get').mockReturnValue('Mozilla/5.0 Chrome/140.0 DeMesAndroid')
  const first = chat({ id, desk: { unread: 0, read_position: 0, notify: 'all', draft: 'typed' } })
  const drawn = draw(<><ShareDialog /><Attachments chat={id} /></>, { type: 'opened', node, chats: [first], asOf: 0, at: 0 })
  drawn.session.draft = storedDraft.set
  connectToApp(drawn.session)
  const { port1: app, port2 } = new MessageChannel()
  vi.stubGlobal('MessagePort', port2.constructor)
  const say = (line: string) => app.postMessage(line, [])
  const asked: string[] = []
  app.addEventListener('message', ({ data }: MessageEvent<string>) => {
    const [word = '', query] = data.split(' ')
    asked.push(word)
    say(answer(word, new URLSearchParams(query)))
  })
  app.start()
  window.demesPort = port2
  dispatchEvent(new Event('demesport'))
  return { ...drawn, say, asked, toasts: () => drawn.session.store.get().toasts.map(({ title, detail }) => [title, detail]) }
}

it('leaves saving to a browser', () => {
  connectToApp(draw(null).session)
  expect(saveInApp('a', new Blob(['a']))).toBeNull()
})

it('asks for no web notifications in the app, and starts no stranger’s mini app there', () => {
  vi.stubGlobal('Notification', {})
  const brands = [{ brand: 'Chromium', version: String(CLOSED_SINCE) }]
  expect([canNotify(), closesNetwork(brands)]).toEqual([true, true])
  inFakeApp('c0', () => 'ok')
  expect([canNotify(), closesNetwork(brands)]).toEqual([false, false])
})

it('puts a share into the chosen chat after its draft, and sends nothing', async () => {
  const chunks = [btoa('x'.repeat(3_000)), btoa('y'.repeat(2_000)), '']
  const { say, asked, sent, session } = inFakeApp('c1', (word) => (word === 'read' ? `ok ${new URLSearchParams({ bytes: chunks.shift() ?? '' })}` : 'ok'))
  say('share id=7&text=%3Cb%3Elook%3C%2Fb%3E+here&name=plan.pdf&type=application%2Fpdf')
  await screen.findByText('<b>look</b> here')
  expect(asked).toEqual([])
  fireEvent.click(screen.getByRole('option', { name: 'Hike' }))
  await waitFor(() => expect(asked).toEqual(['open', 'read', 'read', 'read', 'done']))
  expect((await screen.findByRole('listitem')).textContent).toBe('plan.pdf 5 KB')
  expect([storedDraft.get('c1'), session.store.get().selected, sent]).toEqual(['typed\n<b>look</b> here', 'c1', []])
})

it('says why a shared file cannot be read, and leaves the chat as it was', async () => {
  const { say, asked } = inFakeApp('c2', (word) => (word === 'open' ? 'failed detail=Permission+Denial' : 'ok'))
  say('share id=8&text=caption&name=a.png&type=')
  fireEvent.click(await screen.findByRole('option', { name: 'Hike' }))
  expect((await screen.findByRole('alert')).textContent).toBe('The shared files can’t be read. Permission Denial')
  fireEvent.click(screen.getByRole('button', { name: 'Close' }))
  await waitFor(() => expect(asked).toEqual(['open', 'done']))
  expect([storedDraft.get('c2'), screen.queryByRole('listitem')]).toEqual([null, null])
})

it('stops reading a file without an end when the dialog is closed', async () => {
  const { say, asked } = inFakeApp('c3', (word) => (word === 'read' ? 'ok bytes=AAAA' : 'ok'))
  say('share id=9&text=&name=endless&type=')
  fireEvent.click(await screen.findByRole('option', { name: 'Hike' }))
  await waitFor(() => expect(asked).toContain('read'))
  fireEvent.click(screen.getByRole('button', { name: 'Close' }))
  await waitFor(() => expect(asked.at(-1)).toBe('done'))
  expect(screen.queryByRole('listitem')).toBeNull()
})

it('saves files one after the other, whole, and tells what became of each', async () => {
  const saved = new Map<string, string>()
  let name = ''
  const { asked, toasts } = inFakeApp('c4', (word, values) => {
    if (word === 'save') name = values.get('name') ?? ''
    if (name === 'declined') return 'cancelled'
    if (word === 'write' && name === 'full') return 'failed detail=No+space+left'
    if (word === 'write') saved.set(name, (saved.get(name) ?? '') + atob(values.get('bytes') ?? ''))
    return 'ok'
  })
  const bytes = Uint8Array.from({ length: 300_000 }, (_, at) => at % 251)
  const confirmed: string[] = []
  act(() => ['declined', 'full', 'a & b.bin'].forEach((each) => void saveFile(each, new Blob([bytes])).then((isSaved) => isSaved && confirmed.push(each))))
  await waitFor(() => expect(confirmed).toEqual(['a & b.bin']))
  await waitFor(() => expect(toasts()).toEqual([['full wasn’t saved', 'No space left'], ['a & b.bin is saved', undefined]]))
  expect(asked).toEqual(['save', 'save', 'write', 'abort', 'save', 'write', 'write', 'close'])
  expect(saved.get('a & b.bin') === Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')).toBe(true)
})

it('keeps the screen on and tells the app, for as long as anything has the microphone', async () => {
  const told: unknown[] = []
  inFakeApp('c8', (_, values) => {
    told.push(values.get('on'))
    return 'ok'
  })
  let locks = 0
  const request = async () => {
    locks++
    return { release: () => locks-- }
  }
  vi.stubGlobal('navigator', { wakeLock: { request } })
  const recording = { giveWay: (): void => releaseMicrophone(recording) }
  const call = {}
  takeMicrophone(recording)
  takeMicrophone(call)
  await waitFor(() => expect([locks, told]).toEqual([1, ['1']]))
  releaseMicrophone(call)
  await waitFor(() => expect([locks, told]).toEqual([0, ['1', '0']]))
})

it('shows and sets whether the app stays connected', async () => {
  let on = '1'
  inFakeApp('c9', (_, values) => `ok on=${(on = values.get('on') ?? on)}`)
  render(<StayConnected />)
  fireEvent.click(await screen.findByRole('checkbox', { checked: true }))
  await screen.findByRole('checkbox', { checked: false })
  expect(on).toBe('0')
})
