/** Gets a backup from the node, and brings one to it. Over HTTP, neither is held in the page's memory. */
import { ApiError, nameOf, readProblem, unreachable } from './request'
import { post } from './transfer'
import type { OnProgress, Transport } from './transport'

/** The passphrase of a new file, and the profile's if it has one. */
export interface Passphrases {
  passphrase: string
  current?: string
}

/** Reads a backup while the node makes it. */
export async function fetchBackup(transport: Transport, passphrases: Passphrases, signal: AbortSignal): Promise<{ name: string; content: Blob }> {
  const lost = (): never => { throw signal.aborted ? (signal.reason as Error) : new ApiError(unreachable()) }
  const headers = { 'Content-Type': 'application/json' }
  const response = await transport.fetch('/backup?unconfirmed=true', { method: 'POST', headers, body: JSON.stringify(passphrases), signal }).catch(lost)
  if (!response.ok) throw new ApiError(readProblem(response, await response.text()))
  return { name: nameOf(response), content: await response.blob().catch(lost) }
}

/** Sends a backup or an account file to be restored. */
export function sendBackup(transport: Transport, file: File, passphrase: string, onProgress: OnProgress): Promise<void> {
  return post(transport, '/backup/restore', file, { onProgress, headers: { 'Demes-Passphrase': encodeURIComponent(passphrase) } })
}
