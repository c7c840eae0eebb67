import { act, cleanup, fireEvent, renderHook, screen, waitFor } from '@testing-library/react'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { ChatFile } from '../api/types'
import { draw } from '../testing/draw'
import { preloadParts } from '../ui/later'
import { Album } from './Album'
import { attach, detach, useUploads } from './uploads'
import { usePicture } from './usePicture'

beforeAll(preloadParts)
afterEach(() => {
  cleanup()
  vi.unstubAllGlobals()
})
URL.createObjectURL = () => 'blob:file'
URL.revokeObjectURL = () => undefined

const photo: ChatFile = { id: 'f1', name: 'duck.jpg', type: 'image/jpeg', size: 1_000, here: true, copies: 2 }

function show(readFile: Api['readFile'], file = photo) {
  const drawn = draw(<div />)
  Object.defineProperty(drawn.session, 'api', { value: { readFile } })
  drawn.draw(<Album chat="c1" files={[file]} />)
  return drawn
}

it('loads a photo again when the node is back', async () => {
  vi.stubGlobal('IntersectionObserver', class {
    observe: () => void
    disconnect = () => undefined
    constructor(tell: (entries: object[]) => void) {
      this.observe = () => tell([{ isIntersecting: true }])
    }
  })
  const readFile = vi.fn<Api['readFile']>().mockRejectedValue(new Error('no answer'))
  const { session, container } = show(readFile)
  await act(async () => session.store.dispatch({ type: 'connection', to: 'lost', at: 0 }))
  expect(container.querySelector('img')).toBeNull()
  readFile.mockResolvedValue(new Blob(['jpeg']))
  act(() => session.store.dispatch({ type: 'connection', to: 'open', at: 1 }))
  await waitFor(() => expect(container.querySelector('img')?.src).toBe('blob:file'))
})

it('says that a broken picture cannot be shown, and still lets people save it', async () => {
  show(async () => new Blob(['text']))
  fireEvent.click(screen.getByRole('button', { name: 'Open picture duck.jpg' }))
  fireEvent.error(await screen.findByRole('img', { name: 'duck.jpg' }))
  expect(screen.queryByRole('img', { name: 'duck.jpg' })).toBeNull()
  expect(screen.getByRole('status').textContent).toMatch(/^This picture can’t be shown/u)
  expect(screen.getByRole<HTMLButtonElement>('button', { name: /^Save/u }).disabled).toBe(false)
})

it.each(['error', 'loadedData'] as const)('says that a video cannot be played, and offers saving: %s without a picture', async (event) => {
  show(async () => new Blob(['hevc']), { ...photo, name: 'duck.mov', type: 'video/quicktime' })
  fireEvent.click(screen.getByRole('button', { name: 'Play duck.mov' }))
  fireEvent[event](Object.defineProperty(await screen.findByLabelText('duck.mov', { selector: 'video' }), 'videoWidth', { value: 0 }))
  expect(screen.getByRole('status').textContent).toMatch(/^This browser can’t play this video\. Save it/u)
  expect(screen.getByRole<HTMLButtonElement>('button', { name: /^Save/u }).disabled).toBe(false)
})

it.each([['preview', 320, true], ['preview', 8000, false], ['tile', 8000, true], ['tile', 16_000, false], ['opened', 16_000, true], ['opened', 30_000, false]] as const)(
  'limits a picture by its decoded size: as %s, %i pixels square', (use, side, shown) => {
    vi.stubGlobal('Image', class extends EventTarget {
      complete = true
      naturalWidth = side
      naturalHeight = side
    })
    expect(renderHook(() => usePicture(use, 'blob:file')).result.current).toBe(shown ? 'blob:file' : null)
  },
)

const asks = () => !dispatchEvent(new Event('beforeunload', { cancelable: true }))

it('asks before the page is left only while something is attached', () => {
  expect(asks()).toBe(false)
  attach('c1', [new File(['x'], 'map.pdf')])
  expect(asks()).toBe(true)
  const [upload] = renderHook(() => useUploads('c1')).result.current
  act(() => detach('c1', upload?.key ?? ''))
  expect(asks()).toBe(false)
})
