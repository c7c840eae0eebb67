import { afterEach, expect, test, vi } from 'vitest'
import { reloadPage } from './reload'

afterEach(() => void vi.unstubAllGlobals())

test('a reload that a step back has cancelled is repeated once', () => {
  const [page, reload] = [new EventTarget(), vi.fn()]
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page))
  vi.stubGlobal('location', { reload })
  reloadPage()
  expect(reload).toHaveBeenCalledTimes(1)
  page.dispatchEvent(new Event('popstate'))
  page.dispatchEvent(new Event('popstate'))
  expect(reload).toHaveBeenCalledTimes(2)
})
