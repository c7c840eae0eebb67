/** Stores the built page compressed, so that the program embeds a third of its size and serves it as it is. */
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Plugin } from 'vite'

const COMPRESSIBLE = /\.(?:js|css|json|wasm)$/u

const filesIn = (folder: string) => (existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)) : [])

/** Returns the content of a file that the build has compressed. */
export const readBuilt = (path: string) => gunzipSync(readFileSync(`${path}.gz`))

/** Replaces each large kind of file in dist by NAME.gz. An unchanged file keeps its bytes, which differ between versions of zlib. */
export function compressDist(dist: string): Plugin {
  const previous = new Map<string, Buffer>()
  return {
    name: 'compress',
    apply: 'build',
    configResolved() { // before dist is emptied
      for (const path of filesIn(dist).filter((each) => each.endsWith('.gz'))) previous.set(path, readFileSync(path))
    },
    closeBundle() {
      for (const path of filesIn(dist).filter((each) => COMPRESSIBLE.test(each))) {
        const content = readFileSync(path)
        const old = previous.get(`${path}.gz`)
        const isUnchanged = old !== undefined && gunzipSync(old).equals(content)
        writeFileSync(`${path}.gz`, isUnchanged ? old : gzipSync(content, { level: 9, memLevel: 9 }))
        rmSync(path)
      }
    },
  }
}
