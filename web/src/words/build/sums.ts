/** Lists by which DeMes recognises what any of its releases has written. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'

export const sumOf = (content: string | Buffer) => createHash('sha256').update(content).digest('hex')

/** Returns the list in a file, with a further line for each name whose SHA-256 it lacks. No line is ever removed. */
export function withSums(file: string, sumsByName: [string, string][]): string {
  const listed = readFileSync(file, 'utf8')
  return listed + sumsByName.map(([name, sum]) => `${sum} ${name}\n`).filter((line) => !listed.includes(line)).join('')
}
