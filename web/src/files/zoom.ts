/** The zoom of a picture. Points count from the middle of its frame. */
export interface Point {
  x: number
  y: number
}

/** How much larger the picture is than when it fits its frame, and where its middle is. */
export interface Zoom extends Point {
  scale: number
}

export const WHOLE: Zoom = { scale: 1, x: 0, y: 0 }
export const MIDDLE: Point = { x: 0, y: 0 }
/** At this, the pixels of a 12-megapixel photo show on a phone. */
export const SCALE_LIMIT = 10

const within = (value: number, most: number) => Math.max(-most, Math.min(most, value)) || 0

/** Zooms by a factor. What is at `at` stays there. */
export function zoomed(zoom: Zoom, by: number, at: Point): Zoom {
  const scale = Math.max(1, Math.min(SCALE_LIMIT, zoom.scale * by))
  const grown = scale / zoom.scale
  return { scale, x: at.x + (zoom.x - at.x) * grown, y: at.y + (zoom.y - at.y) * grown }
}

export const moved = (zoom: Zoom, by: Point): Zoom => ({ ...zoom, x: zoom.x + by.x, y: zoom.y + by.y })

/** Keeps a picture of a natural size from being moved out of its frame. */
export function framed({ scale, x, y }: Zoom, picture: Point, frame: Point): Zoom {
  const size = scale * (Math.min(1, frame.x / picture.x, frame.y / picture.y) || 1)
  return { scale, x: within(x, Math.max(0, picture.x * size - frame.x) / 2), y: within(y, Math.max(0, picture.y * size - frame.y) / 2) }
}
