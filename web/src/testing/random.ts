/** Returns a function that picks from a list, the same way for the same seed. */
export function picker(seed: number): <T>(from: readonly T[]) => T {
  let state = seed
  return <T>(from: readonly T[]) => {
    state = (state * 48_271) % 2_147_483_647
    return from[state % from.length] as T
  }
}
