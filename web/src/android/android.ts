/** What the page does differently in the Android app: it takes shares, and saves files through the app. */
import { offerShare } from '../share/offer'
import type { SessionCore } from '../state/sessionCore'
import { harmlessFileName } from '../text/harmless'
import { t } from '../words/words'
import { readShared, writeChosen } from './chunks'
import { inApp, Port } from './port'

let app: { port: Port; session: SessionCore } | null = null

export function connectToApp(session: SessionCore): void {
  if (!inApp()) return
  const port: Port = new Port((values) => takeShare(port, values))
  app = { port, session }
}

function takeShare(port: Port, values: URLSearchParams): void {
  const share = values.get('id') ?? ''
  const [names, types] = [values.getAll('name'), values.getAll('type')]
  offerShare({
    text: values.get('text') ?? '',
    names,
    files: (signal) => Promise.all(names.map((name, at) => port.inTurn(async (ask) => (
      new File(await readShared(ask, share, at, signal), name, { type: types[at] })
    )))),
    done: () => void port.inTurn((ask) => ask('done', { share })),
  })
}

/** Saves a file in the app, whose WebView cannot download a blob, and resolves with whether that is done. Returns null outside the app. */
export function saveInApp(name: string, content: Blob): Promise<boolean> | null {
  if (app === null) return null
  const { port, session } = app
  const shown = { name: harmlessFileName(name) }
  return port.inTurn((ask) => writeChosen(ask, name, content)).then(
    (saved) => {
      if (saved) session.toast(t('{name} is saved', shown))
      return saved
    },
    (error: unknown) => {
      session.report({ code: 'save', title: t('{name} wasn’t saved', shown), detail: error instanceof Error ? error.message : String(error) })
      return false
    },
  )
}

/** Has the app keep the microphone when the screen goes off. */
export const tellMicrophone = (on: boolean) => void app?.port.inTurn((ask) => ask('microphone', { on: on ? '1' : '0' })).catch(() => undefined)

/** Has Android delete all data of the app, which ends it. */
export const eraseApp = async () => void (await app?.port.inTurn((ask) => ask('erase')))

/** Returns whether the app keeps the phone's processor awake, after changing that if `on` is given. */
export async function staysConnected(on?: boolean): Promise<boolean> {
  const answer = await app?.port.inTurn((ask) => ask('connected', on === undefined ? {} : { on: on ? '1' : '0' }))
  return answer?.values.get('on') === '1'
}
