import { act, cleanup } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { draw } from '../testing/draw'
import { node } from '../testing/samples'
import { useLayer } from '../ui/layers'
import { followHistory, onNewAddress } from './history'

/** A browser's history whose entries have fragments. That of happy-dom sends other events than a browser. */
class Browser extends EventTarget {
  entries: { state: unknown; hash: string }[] = [{ state: null, hash: '#first' }]
  at = 0
  get state() { return this.entries[this.at]?.state }
  get hash() { return this.entries[this.at]?.hash ?? '' }
  pushState(state: unknown) {
    this.entries = [...this.entries.slice(0, this.at + 1), { state, hash: this.hash }]
    this.at++
  }
  replaceState(state: unknown, _: string, hash = this.hash) { this.entries[this.at] = { state, hash } }
  open(hash: string) {
    this.entries = [...this.entries.slice(0, this.at + 1), { state: null, hash }]
    this.go(1)
  }
  go(by: number) {
    setTimeout(() => {
      const oldURL = this.hash
      this.at += by
      const isOther = this.hash !== oldURL
      this.dispatchEvent(Object.assign(new Event('popstate'), { state: this.state }))
      if (isOther) this.dispatchEvent(Object.assign(new Event('hashchange'), { oldURL }))
    }, 10)
  }
}

afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
  vi.useRealTimers()
})

function Layer() {
  useLayer(true, () => undefined)
  return null
}

const after = (change: () => void) => act(async () => {
  change()
  await vi.advanceTimersByTimeAsync(100)
})

it('keeps a newly opened link when it goes back to the entries of an earlier one', async () => {
  vi.useFakeTimers()
  const browser = new Browser()
  const drawn = draw(null, { type: 'opened', node, chats: [], asOf: 0, at: 0 })
  vi.stubGlobal('history', browser)
  vi.stubGlobal('location', browser)
  vi.stubGlobal('addEventListener', browser.addEventListener.bind(browser))
  const opened: string[] = []
  onNewAddress(() => opened.push(location.hash))
  followHistory(drawn.session)
  drawn.draw(<Layer />)
  await after(() => undefined)

  await after(() => browser.open('#second'))
  expect([browser.at, browser.hash, opened]).toEqual([1, '#second', ['#second']])

  drawn.draw(null)
  await after(() => undefined)
  expect([browser.at, browser.hash, opened]).toEqual([0, '#second', ['#second']])
})
