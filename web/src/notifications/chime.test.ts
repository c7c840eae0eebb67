import { afterEach, expect, it, vi } from 'vitest'
import { listen } from '../testing/sound'

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

/** Loads the page's sound anew, and taps once. */
async function tapped({ isPhone = false } = {}) {
  vi.resetModules()
  const [player, chimes] = [await import('../ui/sound'), await import('./chime')]
  vi.useFakeTimers()
  const sound = listen()
  const page = new EventTarget()
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page))
  vi.stubGlobal('matchMedia', () => ({ matches: isPhone }))
  player.unlockSoundOnGesture()
  page.dispatchEvent(new Event('click'))
  sound.isTapping = false
  await vi.advanceTimersByTimeAsync(10_000)
  return { sound, ...player, ...chimes }
}

it('plays long after the tap in one context, which runs only while something sounds', async () => {
  const { sound, chime, repeat, CHIME } = await tapped()
  const states = () => sound.contexts.map(({ state }) => state)
  expect(states()).toEqual(['suspended'])
  const stop = new AbortController()
  const ringing = repeat(CHIME, stop.signal)
  expect(await chime()).toBe(true)
  sound.sources.at(-1)?.dispatchEvent(new Event('ended'))
  expect(states()).toEqual(['running'])
  stop.abort()
  await ringing
  expect(states()).toEqual(['suspended'])
})

it('chimes once for two quick notifications, which are both silent', async () => {
  const { sound, soundForNotification } = await tapped()
  expect([await soundForNotification(false), await soundForNotification(false), sound.played.length]).toEqual([true, true, 1])
})

it('leaves a message’s sound to a phone, and adds none to a call that rings', async () => {
  const { sound, soundForNotification } = await tapped({ isPhone: true })
  expect([await soundForNotification(false), await soundForNotification(true), sound.played]).toEqual([false, true, []])
})

it.each([false, true])('leaves the sound to the system while the page is interrupted, and queues none (ringing: %s)', async (isRinging) => {
  const { sound, soundForNotification } = await tapped()
  sound.isInterrupted = true
  const sounds = soundForNotification(isRinging)
  await vi.advanceTimersByTimeAsync(10_000)
  expect([await sounds, sound.played]).toEqual([false, []])
})
