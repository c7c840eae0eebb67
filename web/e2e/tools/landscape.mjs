// Draws the photo in the README's picture: a lake below mountains at sunrise. It is the same in every run.

/** Runs in the page, and returns a JPEG in base64. */
function draw({ width, height }) {
  const canvas = Object.assign(document.createElement('canvas'), { width, height })
  const pen = canvas.getContext('2d')
  const shore = Math.round(height * 0.64)
  let seed = 11
  const random = () => {
    seed = (seed * 16_807) % 2_147_483_647
    return seed / 2_147_483_647
  }
  const gradient = (from, to, ...colours) => {
    const made = pen.createLinearGradient(0, from, 0, to)
    for (const [at, colour] of colours.entries()) made.addColorStop(at / (colours.length - 1), colour)
    return made
  }

  pen.fillStyle = gradient(0, shore, '#3f74ad', '#9dbbd6', '#ffd9a8', '#ffb877')
  pen.fillRect(0, 0, width, shore)
  const sun = pen.createRadialGradient(width * 0.7, shore * 0.42, 0, width * 0.7, shore * 0.42, height * 0.6)
  for (const [at, colour] of [[0, '#fffef5'], [0.07, '#fffbe6'], [0.12, '#ffe9b8b0'], [1, '#ffd9a000']]) sun.addColorStop(at, colour)
  pen.fillStyle = sun
  pen.fillRect(0, 0, width, shore)

  // Each ridge is a line whose midpoints are displaced again and again.
  for (const [peaks, colour, haze] of [
    [[0.5, 0.78, 0.55, 0.42, 0.62], '#7d86ad', '#ecc7ae'],
    [[0.62, 0.42, 0.36, 0.26, 0.5], '#4f6489', '#b9a9ac'],
    [[0.4, 0.24, 0.1, 0.14, 0.32], '#29485c', '#66798a'],
  ]) {
    let line = peaks
    for (let roughness = 0.2; line.length < 500; roughness *= 0.55) {
      line = line.flatMap((y, at, all) => (at === 0 ? [y] : [(all[at - 1] + y) / 2 + (random() - 0.5) * roughness, y]))
    }
    pen.beginPath()
    pen.moveTo(0, shore)
    for (const [at, y] of line.entries()) pen.lineTo((at * width) / (line.length - 1), shore * (1 - y))
    pen.lineTo(width, shore)
    pen.fillStyle = gradient(shore * (1 - Math.max(...peaks)), shore, colour, haze)
    pen.fill()
  }

  pen.fillStyle = '#16302f'
  for (let x = 0; x < width; x += 2 + random() * 5) {
    const tall = (8 + 150 * (x / width - 0.6) ** 2) * (0.6 + random())
    pen.beginPath()
    pen.moveTo(x - tall / 5, shore)
    pen.lineTo(x, shore - tall)
    pen.lineTo(x + tall / 5, shore)
    pen.fill()
  }

  // The lake mirrors all of that row by row, with ripples that grow towards the viewer.
  for (let depth = 0; shore + depth < height; depth++) {
    const ripple = (random() - 0.5) * depth * 0.1
    pen.drawImage(canvas, 0, Math.max(0, shore - 1 - depth * 1.4), width, 1, ripple - 15, shore + depth, width + 30, 1)
  }
  pen.fillStyle = gradient(shore, height, '#1d4a6630', '#123a5590')
  pen.fillRect(0, shore, width, height)
  return canvas.toDataURL('image/jpeg', 0.9).split(',')[1]
}

/** Returns the photo as a JPEG. */
export async function landscape(browser, size) {
  const page = await browser.newPage()
  const jpeg = Buffer.from(await page.evaluate(draw, size), 'base64')
  await page.close()
  return jpeg
}
