import { afterEach, expect, it, vi } from 'vitest'
import { httpTransport } from './http'
import { send } from './request'
import { download } from './transfer'

afterEach(() => vi.unstubAllGlobals())

/** An answer that breaks off after a text. */
function breaking(text: string): Response {
  const chunks = [new TextEncoder().encode(text)]
  return new Response(new ReadableStream({ pull: (stream) => (chunks.length > 0 ? stream.enqueue(chunks.pop()) : stream.error(new TypeError('broken'))) }))
}

function load(rest: Response) {
  vi.stubGlobal('fetch', async (_: string, { headers }: { headers: Record<string, string> }) => (headers['Range'] === 'bytes=4-' ? rest : breaking('duck')))
  return download(httpTransport('token'), '/file', 8, () => undefined, new AbortController().signal)
}

it('goes on with a file where its answer broke off', async () => {
  expect((await load(new Response('pond', { status: 206 }))).size).toBe(8)
})

it('gives the reason of the node for a file that broke off', async () => {
  const full = new Response(JSON.stringify({ code: 'storage-full', title: 'The disk is full', detail: '' }), { status: 507 })
  await expect(load(full)).rejects.toThrow('The disk is full')
})

it('does not say that nothing happened after its own time limit', async () => {
  vi.stubGlobal('fetch', () => Promise.reject(new DOMException('late', 'TimeoutError')))
  const clearing = send(httpTransport('token'), 'delete', '/chats/{chat}/history', { path: { chat: 'c' } })
  await expect(clearing).rejects.toMatchObject({ problem: { detail: expect.stringContaining('may have done') as string } })
})
