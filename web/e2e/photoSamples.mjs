// Generates one picture of coloured patches in many formats, colour spaces and orientations.
import { crc32, deflateSync } from 'node:zlib'

const [COLUMNS, ROWS, PATCH] = [4, 3, 64]
const [WIDTH, HEIGHT] = [COLUMNS * PATCH, ROWS * PATCH]
const COLOURS = [
  [255, 255, 255], [0, 0, 0], [128, 128, 128], [40, 40, 40], [104, 197, 80], [200, 70, 60],
  [70, 90, 200], [225, 175, 145], [220, 210, 90], [110, 190, 200], [170, 80, 170], [90, 60, 40],
]
const colourAt = (x, y) => COLOURS[Math.floor(y / PATCH) * COLUMNS + Math.floor(x / PATCH)]

const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, 'latin1')))
const zeros = (count) => Buffer.alloc(count)
const u16 = (...values) => values.flatMap((value) => [(value >> 8) & 255, value & 255])
const u32 = (...values) => values.flatMap((value) => u16(value >> 16, value))
const little = (size, ...values) => values.flatMap((value) => u32(value).toReversed().slice(0, size))
const fixed = (...values) => u32(...values.map((value) => Math.round(value * 65_536)))
const exif = (orientation) => bytes('MM\0*', u32(8), u16(1, 0x112, 3, 0, 1, orientation, 0, 0, 0))

function profile(model, tags, connection = 'XYZ ') {
  let end = 132 + 12 * Object.keys(tags).length
  const table = Object.entries(tags).map(([name, { length }]) => {
    end += length
    return bytes(name, u32(end - length, length))
  })
  const header = bytes(u32(end, 0, 0x4_00_00_00), 'mntr', model, connection, zeros(12), 'acsp', zeros(28), fixed(0.9642, 1, 0.8249), zeros(48))
  return bytes(header, u32(table.length), ...table, ...Object.values(tags))
}

const tag = (type, ...parts) => bytes(type, zeros(4), ...parts)
const gamma = (value) => tag('curv', u32(1), u16(value * 256, 0))
const PRIMARIES = [[0.5151, 0.2412, -0.0011], [0.292, 0.6922, 0.0419], [0.1571, 0.0666, 0.7841]]
const p3With = (curve) => profile('RGB ', Object.fromEntries(['r', 'g', 'b'].flatMap((name, at) => [[`${name}XYZ`, tag('XYZ ', fixed(...PRIMARIES[at]))], [`${name}TRC`, curve]])))
const P3 = p3With(tag('para', u16(3, 0), fixed(2.4, 1 / 1.055, 0.055 / 1.055, 1 / 12.92, 0.040_45)))
const GREY = profile('GRAY', { kTRC: gamma(1.5) })

/** The corners of a lookup table, from 0 to 1. */
const corners = (inputs, colour) => times(2 ** inputs, (at) => colour(times(inputs, (axis) => (at >> (inputs - 1 - axis)) & 1))).flat()
const wide = (values) => u16(...values.map((value) => Math.max(0, value) * 65_535))
const ramps = (count) => wide(times(2 * count, (at) => at % 2))
const inkToLab = ([c, m, y, k]) => [(1 - 0.3 * c - 0.35 * m - 0.1 * y) * (1 - 0.9 * k), 0.5 + 0.15 * (m - c), 0.5 + 0.2 * y - 0.1 * (c + m)]
const INKS = profile('CMYK', { A2B0: tag('mft2', [4, 3, 2, 0], fixed(1, 0, 0, 0, 1, 0, 0, 0, 1), u16(2, 2), ramps(4), wide(corners(4, inkToLab)), ramps(3)) }, 'Lab ')
const TABLES = profile('RGB ', {
  A2B0: tag(
    'mAB ', [3, 3, 0, 0], u32(32, 128, 80, 176, 32), ...[1, 1, 1, 1.8, 1.8, 1.8].map(gamma),
    fixed(...times(9, (at) => PRIMARIES[at % 3][Math.floor(at / 3)] / 2), 0, 0, 0), [2, 2, 2], zeros(13), [2, 0, 0, 0], wide(corners(3, (rgb) => rgb)),
  ),
})

const segment = (marker, ...parts) => bytes([255, marker], u16(bytes(...parts).length + 2), ...parts)
const iccSegments = (icc) => bytes(...[icc.subarray(0, 99), icc.subarray(99)].map((half, at) => segment(0xe2, 'ICC_PROFILE\0', [at + 1, 2], half)))
const adobe = (transform) => segment(0xee, 'Adobe', u16(100, 0, 0), [transform])
const luma = ([r, g, b]) => 0.299 * r + 0.587 * g + 0.114 * b
const grey = (rgb) => [luma(rgb)]
const ycc = (rgb) => [luma(rgb), 128 + (rgb[2] - luma(rgb)) / 1.772, 128 + (rgb[0] - luma(rgb)) / 1.402]

/** Codes a DC difference, whose size is its own code of four bits. */
function dcBits(difference) {
  const size = 32 - Math.clz32(Math.abs(difference))
  return ((size << size) | (difference < 0 ? difference + 2 ** size - 1 : difference)).toString(2).padStart(4 + size, '0')
}

/** A JPEG of plain blocks. A canvas writes neither grey, inks nor progressive files. */
function jpeg(samplesOf, metadata, { progressive = false, zoom = 1 } = {}) {
  const [columns, rows] = [(WIDTH * zoom) / 8, (HEIGHT * zoom) / 8]
  const blocks = times(columns * rows, (at) => samplesOf(colourAt(((at % columns) * 8) / zoom, (Math.floor(at / columns) * 8) / zoom)).map(Math.round))
  const bits = blocks.flatMap((samples, at) => samples.map((sample, channel) => dcBits(sample - (blocks[at - 1]?.[channel] ?? 128)) + (progressive ? '' : '0'))).join('')
  const data = `${bits}1111111`.match(/.{8}/g).flatMap((byte) => (byte.includes('0') ? [Number.parseInt(byte, 2)] : [255, 0]))
  const channels = blocks[0].length
  return bytes(
    [255, 0xd8], ...metadata, segment(0xdb, [0], Buffer.alloc(64, 8)), segment(0xc4, [0, 0, 0, 0, 12], zeros(12), times(12, Number), [16, 1], zeros(16)),
    segment(progressive ? 0xc2 : 0xc0, [8], u16(8 * rows, 8 * columns), [channels], ...times(channels, (at) => [at + 1, 0x11, 0])),
    segment(0xda, [channels], ...times(channels, (at) => [at + 1, 0]), [0, progressive ? 0 : 63, 0]), data, [255, 0xd9],
  )
}

const rowOf = (y, samplesOf) => times(WIDTH, (x) => samplesOf(colourAt(x, y))).flat()
const pngPixels = (samplesOf) => deflateSync(bytes(...times(ROWS, (row) => Buffer.from([0, ...rowOf(row * PATCH, samplesOf)])).flatMap((row) => times(PATCH, () => row))))
const iCCP = (icc) => bytes('name\0\0', deflateSync(icc))

function png(before, samplesOf = (rgb) => rgb, after = {}) {
  const IHDR = bytes(u32(WIDTH, HEIGHT), [8, [0, 4, 2, 6][samplesOf(COLOURS[0]).length - 1], 0, 0, 0])
  const chunks = Object.entries({ IHDR, ...before, IDAT: pngPixels(samplesOf), ...after, IEND: [] })
  return bytes('\u0089PNG\r\n\u001A\n', ...chunks.map(([kind, body]) => bytes(u32(body.length), kind, body, u32(crc32(bytes(kind, body))))))
}

const riff = (kind, ...parts) => bytes(kind, little(4, bytes(...parts).length), ...parts, zeros(bytes(...parts).length % 2))
const [ANIMATED, HAS_EXIF, HAS_ALPHA, HAS_PROFILE] = [2, 8, 16, 32]
const webp = (flags, chunks, zoom = 1) => riff('RIFF', 'WEBP', riff('VP8X', little(4, flags), little(3, WIDTH * zoom - 1, HEIGHT * zoom - 1)), ...chunks)

/** Returns the chunks with the pixels of a WebP that the browser writes. Quality 1 is lossless. */
async function webpPixels(page, quality, alpha = 1) {
  const url = await page.evaluate((asked) => {
    const pen = Object.assign(document.createElement('canvas'), asked.size).getContext('2d')
    for (const [at, rgb] of asked.COLOURS.entries()) {
      pen.fillStyle = `rgba(${rgb},${asked.alpha})`
      pen.fillRect((at % asked.COLUMNS) * asked.PATCH, Math.floor(at / asked.COLUMNS) * asked.PATCH, asked.PATCH, asked.PATCH)
    }
    return pen.canvas.toDataURL('image/webp', asked.quality)
  }, { size: { width: WIDTH, height: HEIGHT }, COLOURS, COLUMNS, PATCH, quality, alpha })
  const file = Buffer.from(url.split(',')[1], 'base64')
  return file.subarray(file.toString('latin1').search(/ALPH|VP8[ L]/))
}

/** Returns the samples by name. The middle of each twelfth of a side lies inside a patch. */
export async function photoSamples(page) {
  const [lossy, lossless, translucent] = await Promise.all([webpPixels(page, 0.95), webpPixels(page, 1), webpPixels(page, 0.95, 0.6)])
  const cHRM = u32(31_270, 32_900, 68_000, 32_000, 26_500, 69_000, 15_000, 6000)
  return {
    'p3.jpg': jpeg(ycc, [iccSegments(P3)]),
    'large-progressive.jpg': jpeg(ycc, [segment(0xe1, 'Exif\0\0', exif(6)), iccSegments(P3)], { progressive: true, zoom: 8 }),
    'sampled-curve.jpg': jpeg(ycc, [iccSegments(p3With(tag('curv', u32(256), wide(times(256, (at) => (at / 255) ** 1.6)))))]),
    'tables.jpg': jpeg(ycc, [iccSegments(TABLES)]),
    'grey.jpg': jpeg(grey, [iccSegments(GREY)]),
    'wrong-profile.jpg': jpeg(ycc, [iccSegments(GREY)]),
    'damaged-profile.jpg': jpeg(ycc, [iccSegments(P3.subarray(0, 250))]),
    'rgb.jpg': jpeg((rgb) => rgb, [adobe(0)]),
    'cmyk.jpg': jpeg((rgb) => [...rgb, 200], [adobe(0)]),
    'cmyk-profile.jpg': jpeg((rgb) => [...rgb, 200], [adobe(0), iccSegments(INKS)]),
    'ycck.jpg': jpeg((rgb) => [...ycc(rgb), 200], [adobe(2)]),
    'no-end.jpg': jpeg(ycc, []).subarray(0, -2),
    'p3-alpha.png': png({ iCCP: iCCP(P3), gAMA: u32(100_000) }, (rgb) => [...rgb, 150]),
    'grey.png': png({ iCCP: iCCP(GREY) }, grey),
    'gamma.png': png({ gAMA: u32(70_000) }),
    'usual-gamma.png': png({ gAMA: u32(45_455) }),
    'primaries.png': png({ gAMA: u32(55_000), cHRM }),
    'only-primaries.png': png({ cHRM }),
    'srgb.png': png({ sRGB: [0], gAMA: u32(100_000) }),
    'cicp.png': png({ cICP: [12, 13, 0, 1], iCCP: iCCP(TABLES) }),
    'video.png': png({ cICP: [1, 1, 0, 1] }),
    'pq.png': png({ cICP: [9, 16, 0, 1] }),
    'hlg.png': png({ cICP: [9, 18, 0, 1] }),
    ...Object.fromEntries(times(7, (at) => [`orientation-${at + 2}.png`, png({ eXIf: exif(at + 2) })])),
    'late-exif.png': png({}, undefined, { eXIf: exif(6) }),
    'no-end.png': png({}).subarray(0, -12),
    'hidden-still.png': png({ acTL: u32(1, 0) }, () => [255, 0, 0], { fcTL: bytes(u32(0, WIDTH, HEIGHT, 0, 0), u16(1, 1, 0)), fdAT: bytes(u32(1), pngPixels((rgb) => rgb)) }),
    'lossy.webp': riff('RIFF', 'WEBP', lossy),
    'p3.webp': webp(HAS_PROFILE, [riff('ICCP', P3), lossless]),
    'p3-alpha.webp': webp(HAS_PROFILE | HAS_ALPHA, [riff('ICCP', P3), translucent]),
    'exif.webp': webp(HAS_EXIF, [lossy, riff('EXIF', exif(6))]),
    'small-frame.webp': webp(ANIMATED | HAS_ALPHA, [riff('ANIM', zeros(6)), riff('ANMF', little(3, PATCH / 2, PATCH / 2, WIDTH - 1, HEIGHT - 1, 100), [0], lossy)], 3),
  }
}
