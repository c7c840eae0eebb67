import { cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { ChatFile, Node } from '../api/types'
import { draw } from '../testing/draw'
import { chat, node } from '../testing/samples'
import { Attachments } from './Attachments'
import { MAX_MAILED } from './limit'
import type { Prepared } from './prepare'
import { LARGEST, sizeText } from './size'
import { attach, keepUploads, storeUploads, takeAttached } from './uploads'
import { WaitLine } from './WaitLine'

const [PHOTO, COPY] = [3_000_000, 200_000]
const IN_BROWSER: Node = { ...node, capabilities: [] }
const linked = chat({ linked: true })

vi.mock('./shrink', () => ({ scaledCopy: async () => ({ file: new File([new Uint8Array(COPY)], 'lake.jpg', { type: 'image/jpeg' }) }) }))
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

afterEach(() => {
  cleanup()
  takeAttached(linked.id)
  vi.unstubAllGlobals()
})

const show = (part: ReactNode, on: Node, shown = linked) => draw(part, { type: 'opened', node: on, chats: [shown], asOf: 0, at: 0 })

function attachPhoto(on: Node, shown = linked, size = PHOTO): void {
  attach(shown.id, [new File([new Uint8Array(size)], 'lake.jpg', { type: 'image/jpeg' })])
  show(<Attachments chat={shown.id} />, on, shown)
}

/** Sends what is attached, and returns what the node gets. */
async function send(scalesPhotos: boolean, limit = LARGEST): Promise<{ size: number; original?: boolean }[]> {
  const got: Prepared[] = []
  const upload = async (file: Prepared) => ({ id: String(got.push(file)) })
  keepUploads('m1', takeAttached(linked.id))
  await storeUploads({ upload } as unknown as Api, 'm1', '', { limit, scalesPhotos })
  return got.map(({ content, original }) => ({ size: content.size, original }))
}

it('scales a photo down although the chat has a server, and shows what leaves', async () => {
  attachPhoto(IN_BROWSER)
  await screen.findByText(`${sizeText(COPY)}, scaled down`, { normalizer: (text) => text })
  expect(await send(true)).toEqual([{ size: COPY, original: false }])
})

it.each([['Send in full size', false], ['Send the original', true]])('sends all pixels after the choice %s', async (name, original) => {
  attachPhoto(IN_BROWSER)
  fireEvent.click(screen.getByRole('checkbox', { name }))
  expect(screen.getByRole('listitem').textContent).toBe(`lake.jpg ${sizeText(PHOTO)}`)
  expect(await send(true)).toEqual([{ size: PHOTO, original }])
})

it('sends a photo in full size by mail if it fits, and shows that a larger one is scaled down', async () => {
  attach(linked.id, [new File([new Uint8Array(PHOTO)], 'sea.jpg', { type: 'image/jpeg' })])
  attachPhoto(IN_BROWSER, { ...linked, linked: false }, MAX_MAILED)
  fireEvent.click(screen.getByRole('checkbox', { name: 'Send in full size' }))
  await vi.waitFor(() => expect(screen.getAllByRole('listitem').map((item) => item.textContent)).toEqual([`sea.jpg ${sizeText(COPY)}, scaled down`, `lake.jpg ${sizeText(MAX_MAILED)}`]))
  expect(await send(true, MAX_MAILED)).toEqual([{ size: COPY, original: false }, { size: MAX_MAILED, original: false }])
})

it('offers no full size for a photo that is too large for mail', () => {
  attachPhoto(IN_BROWSER, { ...linked, linked: false })
  expect(screen.queryByRole('checkbox', { name: 'Send in full size' })).toBeNull()
})

it('leaves a photo as it is on the installed page', async () => {
  attachPhoto(node)
  expect(screen.getByRole('listitem').textContent).toBe(`lake.jpg ${sizeText(PHOTO)}`)
  expect(screen.queryByRole('checkbox', { name: 'Send in full size' })).toBeNull()
  expect(await send(false)).toEqual([{ size: PHOTO, original: false }])
})

it('keeps the screen on until the server has a file', async () => {
  const release = vi.fn()
  const request = vi.fn(async () => ({ release }))
  vi.stubGlobal('navigator', { wakeLock: { request } })
  const line = (server: ChatFile['server']) => <WaitLine chat={linked.id} files={[{ id: 'f1', name: 'film', type: '', size: PHOTO, here: true, copies: 1, server }]} />
  const drawn = show(line('uploading'), IN_BROWSER)
  expect(request).toHaveBeenCalledOnce()
  drawn.draw(line('stored'))
  await vi.waitFor(() => expect(release).toHaveBeenCalledOnce())
})
