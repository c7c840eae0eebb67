/**
 * Makes a double tap or double click on a control count once, on the whole page. Its second half would repeat the action, or hit whatever
 * has taken the control's place. A control that is meant to be pressed again and again has the attribute `data-repeats`.
 */

const CONTROLS = 'button, a, label, summary, [role^=menuitem], [role=option], [role=tab], input:is([type=checkbox], [type=radio], [type=file])'
/** From lifting a finger to its next touch. It is Android's limit. */
export const DOUBLE_TAP_MS = 300
const DOUBLE_TAP_PX = 30
/** The events that follow the start of a press. */
const REST_OF_PRESS = ['touchstart', 'touchend', 'pointerup', 'mouseup', 'click', 'dblclick']

interface Press {
  control: Element
  x: number
  y: number
  endedAt: number
}

const controlOf = ({ target }: Event) => (target instanceof Element ? target.closest(CONTROLS) : null)

function isDoubleTap(first: Press, { clientX, clientY, timeStamp }: PointerEvent): boolean {
  return timeStamp - first.endedAt <= DOUBLE_TAP_MS && Math.hypot(clientX - first.x, clientY - first.y) <= DOUBLE_TAP_PX
}

/** Installs the guard until `signal` aborts. */
export function guardDoubleTaps(signal?: AbortSignal): void {
  const options = { capture: true, signal }
  let first: Press | null = null
  let isMouse = true
  let isDropped = false
  const drop = (event: Event) => {
    const isByKeyboard = event instanceof MouseEvent && event.type === 'click' && event.detail === 0
    if (!isDropped || isByKeyboard) return
    event.stopImmediatePropagation()
    if (event.type === 'mousedown' || event.type === 'click') event.preventDefault() // a touch may still scroll
  }
  const begin = (event: MouseEvent, isSecond: boolean) => {
    const control = controlOf(event)
    const repeats = control === first?.control && control.hasAttribute('data-repeats')
    isDropped = first !== null && isSecond && !repeats
    if (!isDropped) first = control === null ? null : { control, x: event.clientX, y: event.clientY, endedAt: -Infinity }
  }
  addEventListener('pointerdown', (event) => {
    isMouse = event.pointerType === 'mouse'
    if (isMouse) isDropped = false
    else begin(event, first !== null && isDoubleTap(first, event))
    drop(event)
  }, options)
  addEventListener('mousedown', (event) => {
    if (isMouse) begin(event, event.detail > 1) // only here does the system count a mouse's clicks
    drop(event)
  }, options)
  addEventListener('pointerup', ({ timeStamp }) => first !== null && (first.endedAt = timeStamp), options)
  for (const type of REST_OF_PRESS) addEventListener(type, drop, options)
}
