import { expect, it } from 'vitest'
import { MAILED_PHOTO, MAX_MAILED, sizeByMail } from './limit'
import { sidesToTry } from './shrink'
import { LARGEST } from './size'

it.each([[4032, 3024, 2048, 512], [1080, 14_400, 6476, 1619], [300, 200, 300, 300]])('limits the area of %d by %d pixels', (width, height, first, last) => {
  const sides = sidesToTry({ width, height })
  expect([sides[0], sides.at(-1)]).toEqual([first, last])
})

it.each([[4032, 3024, 1600], [3000, 3000, 1600], [1200, 900, 1200]])('keeps the detail of %d by %d pixels', (width, height, last) => {
  expect(sidesToTry({ width, height }, 1600).at(-1)).toBe(last)
})

it.each([[9e6, LARGEST, MAILED_PHOTO], [40e6, LARGEST, 40e6], [40e6, MAX_MAILED, MAILED_PHOTO]])('counts on a copy of %d bytes only if node or page makes one', (size, limit, mailed) => {
  const file = Object.defineProperty(new File([], 'lake.jpg', { type: 'image/jpeg' }), 'size', { value: size })
  expect(sizeByMail({ file, original: false }, limit)).toBe(mailed)
})
