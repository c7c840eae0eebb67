/** The screen in place of the page while the node cannot be reached. It gives way by itself when the node is back. */
import { directionOf, language, say } from './words'

const STYLE = `
html { color-scheme: light dark; background: light-dark(#f5f3ed, #131614); color: light-dark(#1c2320, #e8ebe6); font: 1rem/1.5 system-ui, sans-serif }
main { max-width: 24rem; margin: 25vh auto 0; padding: 0 1.25rem }
h1 { font-size: 1.375rem; line-height: 1.3 }
button { min-height: 2.75rem; padding: 0 1.25rem; border: 0; border-radius: 12px; background: light-dark(#0b6b58, #62cfb0); color: light-dark(#fff, #062a20); font: inherit }`

const SCRIPT = `
document.querySelector('button').addEventListener('click', () => location.reload())
navigator.serviceWorker.onmessage = ({ data }) => data.chat && history.replaceState(null, '', '#chat=' + encodeURIComponent(data.chat))
setInterval(() => document.hidden || fetch('/healthz').then((answer) => answer.ok && location.reload(), () => undefined), 3000)`

export function unreachableScreen(): Response {
  const nonce = crypto.randomUUID()
  const page = `<!doctype html><html lang="${language()}" dir="${directionOf(language())}">
<meta name="viewport" content="width=device-width, initial-scale=1"><title>DeMes</title><style nonce="${nonce}">${STYLE}</style>
<main><h1>${say('DeMes can’t be reached')}</h1>
<p>${say('Your chats are on the computer that runs DeMes. Check that it is running there, and that this device is online.')}</p>
<button>${say('Try again')}</button></main><script nonce="${nonce}">${SCRIPT}</script>`
  const policy = `default-src 'none'; script-src 'nonce-${nonce}'; style-src 'nonce-${nonce}'; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'`
  return new Response(page, { status: 503, headers: { 'Content-Type': 'text/html; charset=utf-8', 'Content-Security-Policy': policy, 'Cache-Control': 'no-store' } })
}
