/** Zooms and moves a picture: by wheel, double click, two fingers, dragging and keys. */
import { type MouseEvent, type PointerEvent, useCallback, useEffect, useRef, useState } from 'react'
import { framed, MIDDLE, moved, type Point, WHOLE, type Zoom, zoomed } from './zoom'

/** A key or a button zooms by this factor. */
export const ZOOM_STEP = 1.5
const DOUBLE_CLICK = 2.5
/** So much of the wheel doubles the size. A pinch on a touchpad arrives as a wheel with Ctrl, in smaller steps. */
const [WHEEL_PX, PINCH_PX, LINE_PX] = [300, 70, 30]
const KEY_PX = 80
const ARROWS: Record<string, Point> = { ArrowLeft: { x: KEY_PX, y: 0 }, ArrowRight: { x: -KEY_PX, y: 0 }, ArrowUp: { x: 0, y: KEY_PX }, ArrowDown: { x: 0, y: -KEY_PX } }
const FACTORS: Record<string, number> = { '+': ZOOM_STEP, '=': ZOOM_STEP, '-': 1 / ZOOM_STEP, 0: 0 }

function pointIn(frame: Element, { clientX, clientY }: { clientX: number; clientY: number }): Point {
  const { left, top, width, height } = frame.getBoundingClientRect()
  return { x: clientX - left - width / 2, y: clientY - top - height / 2 }
}

/** Returns the zoom after a finger has moved, while another one rests or there is none. */
function dragged(zoom: Zoom, from: Point, to: Point, other: Point | undefined): Zoom {
  if (other === undefined) return moved(zoom, { x: to.x - from.x, y: to.y - from.y })
  const apart = (point: Point) => Math.max(1, Math.hypot(point.x - other.x, point.y - other.y))
  const between = { x: (from.x + other.x) / 2, y: (from.y + other.y) / 2 }
  return moved(zoomed(zoom, apart(to) / apart(from), between), { x: (to.x - from.x) / 2, y: (to.y - from.y) / 2 })
}

/** `picture` names what is shown: another one begins whole. The element around the `img` gets `frameProps`. */
export function useZoom(picture: string | undefined) {
  const [frame, setFrame] = useState<HTMLElement | null>(null)
  const [state, setState] = useState({ picture, zoom: WHOLE })
  if (state.picture !== picture) setState({ picture, zoom: WHOLE })
  const { zoom } = state
  const fingers = useRef(new Map<number, Point>())
  const change = useCallback((next: (old: Zoom) => Zoom) => {
    const image = frame?.querySelector('img') ?? null
    if (frame === null || image === null) return
    const sizes = [{ x: image.naturalWidth, y: image.naturalHeight }, { x: frame.clientWidth, y: frame.clientHeight }] as const
    setState((old) => ({ ...old, zoom: framed(next(old.zoom), ...sizes) }))
  }, [frame])
  const by = (factor: number, at = MIDDLE) => change((old) => zoomed(old, factor, at))

  useEffect(() => {
    if (frame === null) return undefined
    const turned = (event: WheelEvent) => {
      event.preventDefault()
      const pixels = event.deltaY * (event.deltaMode === 0 ? 1 : LINE_PX)
      change((old) => zoomed(old, 2 ** (-pixels / (event.ctrlKey ? PINCH_PX : WHEEL_PX)), pointIn(frame, event)))
    }
    frame.addEventListener('wheel', turned, { passive: false }) // React's own listener cannot keep the page from zooming
    return () => frame.removeEventListener('wheel', turned)
  }, [frame, change])

  /** Carries out a key. Returns false if it is not for the zoom: arrows are only while the picture is enlarged. */
  const press = (key: string): boolean => {
    const [factor, arrow] = [FACTORS[key], ARROWS[key]]
    if (factor !== undefined) by(factor)
    else if (arrow !== undefined && zoom.scale > 1) change((old) => moved(old, arrow))
    else return false
    return true
  }
  const lifted = (event: PointerEvent) => void fingers.current.delete(event.pointerId)
  const frameProps = {
    ref: setFrame,
    onDoubleClick: (event: MouseEvent) => by(zoom.scale > 1 ? 0 : DOUBLE_CLICK, pointIn(event.currentTarget, event)),
    onPointerDown: (event: PointerEvent) => {
      if (event.button !== 0) return
      if (event.isPrimary) fingers.current.clear()
      if (zoom.scale > 1) event.currentTarget.setPointerCapture(event.pointerId)
      fingers.current.set(event.pointerId, pointIn(event.currentTarget, event))
    },
    onPointerMove: (event: PointerEvent) => {
      const [from, to] = [fingers.current.get(event.pointerId), pointIn(event.currentTarget, event)]
      if (from === undefined) return
      const [, other] = [...fingers.current].find(([id]) => id !== event.pointerId) ?? []
      fingers.current.set(event.pointerId, to)
      change((old) => dragged(old, from, to, other))
    },
    onPointerUp: lifted,
    onPointerCancel: lifted,
    onPointerLeave: lifted,
  }
  return { scale: zoom.scale, transform: `translate(${zoom.x}px, ${zoom.y}px) scale(${zoom.scale})`, by, press, frameProps }
}

export type Zooming = ReturnType<typeof useZoom>
