import { cleanup, fireEvent, screen } from '@testing-library/react'
import { afterEach, beforeAll, expect, it } from 'vitest'
import type { Chat, ChatFile } from '../api/types'
import { draw } from '../testing/draw'
import { chat, message, node } from '../testing/samples'
import { preloadParts } from '../ui/later'
import { MessageFiles } from './MessageFiles'
import { framed, SCALE_LIMIT, WHOLE, zoomed } from './zoom'

beforeAll(preloadParts)
afterEach(cleanup)
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

const photo = (name: string, more?: Partial<ChatFile>): ChatFile => ({ id: name, name, type: 'image/png', size: 1_000, here: true, copies: 1, ...more })

function show(files: ChatFile[], phase: Chat['phase'] = 'live') {
  const drawn = draw(<div />, { type: 'opened', node, chats: [chat({ phase })], asOf: 0, at: 0 })
  Object.defineProperty(drawn.session, 'api', { value: { readFile: async () => new Blob(['png']) } })
  drawn.draw(<MessageFiles chat="c1" members={3} files={files} said={message('bob', 1, { text: 'At the lake' })} />)
}

it('names the sender, shows the caption, and zooms by keys until the page is turned', async () => {
  show([photo('lake.png'), photo('duck.png')])
  fireEvent.click(screen.getByRole('button', { name: 'Open picture lake.png' }))
  const picture = await screen.findByRole('img', { name: 'lake.png' })
  expect(screen.getByRole('dialog', { name: /^bob/u }).textContent).toContain('At the lake')
  for (const key of ['+', 'ArrowRight']) fireEvent.keyDown(document.body, { key })
  expect([picture.isConnected, picture.style.transform]).toEqual([true, expect.stringContaining('scale(1.5)')])
  fireEvent.click(screen.getByRole('button', { name: 'Next picture' }))
  expect((await screen.findByRole('img', { name: 'duck.png' })).style.transform).toContain('scale(1)')
})

it('zooms around a point, within limits, and keeps the picture in its frame', () => {
  expect(zoomed(WHOLE, 2, { x: 100, y: -50 })).toEqual({ scale: 2, x: -100, y: 50 })
  expect([zoomed(WHOLE, 0.5, WHOLE).scale, zoomed(WHOLE, 1000, WHOLE).scale]).toEqual([1, SCALE_LIMIT])
  expect(framed({ scale: 2, x: 900, y: 900 }, { x: 4000, y: 1000 }, { x: 800, y: 600 })).toEqual({ scale: 2, x: 400, y: 0 })
})

it('has the visible length of a video in its name', () => {
  show([photo('duck.mp4', { type: 'video/mp4', preview: 'AAAA', duration_ms: 12_000 })])
  screen.getByRole('button', { name: /^Play .*duck\.mp4.*0:12/u })
})

it('says nothing of copies in a chat that the user is no longer in', () => {
  show([photo('lake.png')], 'removed')
  expect(screen.queryByText(/^Only on/u)).toBeNull()
})
