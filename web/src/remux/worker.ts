/** Answers a recording with the finished file, or with null. */
import { remux } from './remux'

addEventListener('message', async ({ data }: MessageEvent<ArrayBuffer>) => {
  const finished = await remux(data).catch(() => null)
  postMessage(finished, { transfer: finished === null ? [] : [finished] })
})
