// What the apps of DeMes share: one state that is the same for everybody, and words in the user's language.
import { languages } from './words.js'

/** Translates the English texts of a table. Each needs the context "app" in web/locales/en.json. */
export function wordsOf(table) {
  const baseOf = (tag) => tag.split('-')[0]
  const known = Object.keys(languages)
  const language = known.find((tag) => tag === navigator.language) ?? known.find((tag) => baseOf(tag) === baseOf(navigator.language)) ?? 'en'
  const { direction, texts } = languages[language]
  document.documentElement.lang = language
  document.documentElement.dir = direction
  return Object.fromEntries(Object.entries(table).map(([key, english]) => [key, texts[english] ?? english]))
}

export const me = window.webxdc.selfAddr
document.documentElement.style.colorScheme = window.webxdc.colorScheme ?? ''

/**
 * Keeps a state that everybody sees. `apply` changes it by one thing that somebody did: every copy applies the same things in the
 * order of the chat, so nobody has to decide who was first. What this person did is shown at once, and counts when it has its place
 * in the order. `summary` says in a few characters how things stand, `news` what the chat should hear, and `calls` who should be
 * notified of what. Returns the function that does something.
 */
export function together({ begin, apply, summary, news = () => undefined, calls = () => undefined, draw }) {
  const settled = begin()
  let waiting = []
  let isCorrected = false
  const expected = () => {
    const state = structuredClone(settled)
    for (const deed of waiting) apply(state, deed)
    return state
  }
  window.webxdc.setUpdateListener(({ payload, sender, serial, max_serial, summary: said }) => {
    if (payload !== null) {
      apply(settled, { ...payload, by: sender.address, name: sender.name })
      waiting = waiting.filter(({ id }) => id !== payload.id)
      isCorrected = false
    }
    if (serial !== max_serial) return
    draw(expected())
    // Somebody else was faster, so what was said of the state is not true. Once for each state, because the node may alter a summary.
    const isOwnLast = sender.address === me && waiting.length === 0
    if (!isOwnLast || isCorrected || said === summary(settled)) return
    isCorrected = true
    window.webxdc.sendUpdate({ payload: null, summary: summary(settled) })
  })
  draw(expected())
  return (deed) => {
    const payload = { ...deed, id: Date.now().toString(36) + Math.random().toString(36).slice(2) }
    waiting.push({ ...payload, by: me, name: window.webxdc.selfName })
    const state = expected()
    window.webxdc.sendUpdate({ payload, summary: summary(state), info: news(state), notify: calls(state) })
    draw(state)
  }
}
