/** How long work may keep a worker from its messages. */
export const SLICE_MS = 50

/** Returns a function that runs a step at once, or after a turn of the event loop if earlier steps have kept that waiting. */
export function timeSlices(): (step: () => void) => void {
  let busySince: number | undefined
  return (step) => {
    if (busySince === undefined) {
      busySince = performance.now()
      setTimeout(() => { busySince = undefined })
    }
    if (performance.now() - busySince < SLICE_MS) step()
    else setTimeout(step)
  }
}
