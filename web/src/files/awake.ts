/** Keeps the microphone working on a phone, which silences it when the screen goes off. */
import { tellMicrophone } from '../android/android'
import { keepScreenOn } from '../ui/screenLock'

let releaseScreen: (() => void) | null = null

/** Says whether a call or a recording has the microphone. */
export function keepAwake(on: boolean): void {
  if (on === (releaseScreen !== null)) return
  releaseScreen?.()
  releaseScreen = on ? keepScreenOn() : null
  tellMicrophone(on)
}
