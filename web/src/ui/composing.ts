/** The key code of a key that an input method has handled. */
const HANDLED = 229

/** Whether a key belongs to an input method, where Enter accepts a word. Safari ends the composition before it reports that key. */
export const isComposing = (event: KeyboardEvent) => event.isComposing || event.keyCode === HANDLED
