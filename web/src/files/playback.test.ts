import { expect, it, vi } from 'vitest'
import { closeVoice, playVoice, seekVoice, supplyVoice } from './playback'

it('plays a slow voice message in an element that was loaded during the tap, as Safari demands', () => {
  const load = vi.spyOn(HTMLMediaElement.prototype, 'load')
  playVoice({ key: 'slow', sound: { voice: true }, chat: null })
  const [tapped] = load.mock.contexts
  supplyVoice('slow', 'blob:late')
  expect(document.querySelector('audio')).toBe(tapped)
  closeVoice()
})

it.each([[0, 4, 2], [4, 4, 1]])('resumes where it was if the browser begins at %d s', (begin, position, loads) => {
  const source = vi.spyOn(HTMLMediaElement.prototype, 'src', 'set')
  seekVoice('resumed', position)
  playVoice({ key: 'resumed', sound: { voice: true }, chat: null })
  supplyVoice('resumed', 'blob:unfinished')
  const audio = document.querySelector('audio') as HTMLAudioElement
  audio.currentTime = begin
  audio.dispatchEvent(new Event('loadedmetadata'))
  const seen = [audio.currentTime, source.mock.calls.length]
  closeVoice()
  source.mockRestore()
  expect(seen).toEqual([position, loads])
})
