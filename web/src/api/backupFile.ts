/** Gets a backup from the node, and brings one to it. Neither is held in the page's memory. */
import { type MadeFile, readMadeFile } from './madeFile'
import { ApiError, readProblem, unreachable } from './request'
import { type Input, urlOf } from './routes'
import { post } from './transfer'
import type { OnProgress, Transport } from './transport'

/** The passphrase of a new file, and the profile's if it has one. */
export type Passphrases = Input<'post', '/backup'>['body']

/** Reads a backup while the node makes it. */
export async function fetchBackup(transport: Transport, passphrases: Passphrases, signal: AbortSignal): Promise<MadeFile> {
  const lost = (): never => { throw signal.aborted ? (signal.reason as Error) : new ApiError(unreachable()) }
  const headers = { 'Content-Type': 'application/json' }
  const url = urlOf('post', '/backup', { query: { unconfirmed: true } })
  const response = await transport.fetch(url, { method: 'POST', headers, body: JSON.stringify(passphrases), signal }).catch(lost)
  if (!response.ok) throw new ApiError(readProblem(response, await response.text()))
  return readMadeFile(transport, response, signal)
}

/** Sends a backup or an account file to be restored. */
export async function sendBackup(transport: Transport, file: File, passphrase: string, onProgress: OnProgress): Promise<void> {
  await post(transport, '/backup/restore', { header: { 'Demes-Passphrase': encodeURIComponent(passphrase) }, body: file, onProgress })
}
