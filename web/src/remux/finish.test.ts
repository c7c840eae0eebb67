import { afterEach, expect, it, vi } from 'vitest'
import { finish } from './finish'

const recording = new Blob(['stream'], { type: 'audio/webm' })

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

/** Installs a worker that answers with an event, or never. Returns its `terminate`. */
function stubWorker(answer?: Event) {
  const terminate = vi.fn()
  vi.stubGlobal('Worker', class extends EventTarget {
    terminate = terminate
    postMessage = () => answer && this.dispatchEvent(answer)
  })
  return terminate
}

it('returns the finished file with the type of the recording', async () => {
  stubWorker(new MessageEvent('message', { data: new TextEncoder().encode('finished') }))
  const file = await finish(recording)
  expect([await file.text(), file.type]).toEqual(['finished', 'audio/webm'])
})

it.each([
  ['cannot be loaded', new Event('error')],
  ['cannot read it', new MessageEvent('message', { data: null })],
  ['never answers', undefined],
])('keeps the recording if the worker %s', async (_, answer) => {
  vi.useFakeTimers()
  const terminate = stubWorker(answer)
  const finished = finish(recording)
  await vi.runAllTimersAsync()
  expect(await finished).toBe(recording)
  expect(terminate).toHaveBeenCalledOnce()
})
