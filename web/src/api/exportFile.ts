/** Gets the export of a chat from the node. */
import { ApiError, nameOf, readProblem, unreachable } from './request'
import { urlOf } from './routes'
import type { Transport } from './transport'

/** Reads a chat's ZIP while the node makes it. Its size is not known in advance, so the progress is in bytes. */
export async function fetchExport(transport: Transport, chat: string, onBytes: (total: number) => void, signal: AbortSignal): Promise<{ name: string; content: Blob }> {
  const lost = (): never => { throw signal.aborted ? (signal.reason as Error) : new ApiError(unreachable()) }
  const url = urlOf('get', '/chats/{chat}/export', { path: { chat }, query: { format: 'zip', signed: true } })
  const response = await transport.fetch(url, { signal }).catch(lost)
  if (!response.ok || response.body === null) throw new ApiError(readProblem(response, await response.text()))
  let total = 0
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      total += chunk.length
      onBytes(total)
      controller.enqueue(chunk)
    },
  })
  return { name: nameOf(response), content: await new Response(response.body.pipeThrough(counter, { signal })).blob().catch(lost) }
}
