/** Gets the export of a chat from the node. */
import { clockHours } from '../text/time'
import { currentLanguage } from '../words/words'
import { type MadeFile, readMadeFile } from './madeFile'
import { ApiError, readProblem, unreachable } from './request'
import { urlOf } from './routes'
import type { Transport } from './transport'

const BAD_INPUT = 400

/** Reads a chat's ZIP while the node makes it. Its size is not known in advance, so the progress is in bytes. */
export async function fetchExport(transport: Transport, chat: string, onBytes: (total: number) => void, signal: AbortSignal): Promise<MadeFile> {
  const lost = (): never => { throw signal.aborted ? (signal.reason as Error) : new ApiError(unreachable()) }
  const ask = (zone: string) => {
    const url = urlOf('get', '/chats/{chat}/export', { path: { chat }, query: { format: 'pages', signed: true, language: currentLanguage(), clock: clockHours(), zone } })
    return transport.fetch(url, { signal }).catch(lost)
  }
  let response = await ask(new Intl.DateTimeFormat().resolvedOptions().timeZone)
  if (response.status === BAD_INPUT) response = await ask('Local') // the node may not know the browser's zone
  if (!response.ok || response.body === null) throw new ApiError(readProblem(response, await response.text()))
  return readMadeFile(transport, response, signal, onBytes)
}
