/** Packs a folder as a tar archive, in which form the node imports it. The result refers to the files, and reads none. */
import type { Export } from '../api/imports'

const BLOCK = 512
const NAME_BYTES = 100
const CHECKSUM = { at: 148, length: 8 } as const
const LONG_NAME = 'L'
const REGULAR = '0'

export interface FolderFile {
  /** With the folder's name in front. */
  path: string
  file: File
}

const encoder = new TextEncoder()
const padding = (size: number) => new Uint8Array((BLOCK - (size % BLOCK)) % BLOCK)

/** Returns a header in GNU's format, whose binary size field has no limit of 8 GB. */
function header(name: Uint8Array, size: number, type: string): Uint8Array<ArrayBuffer> {
  const block = new Uint8Array(BLOCK)
  block.set(name.subarray(0, NAME_BYTES))
  block[124] = 0x80
  new DataView(block.buffer).setBigUint64(128, BigInt(size))
  block.set(encoder.encode(type), 156)
  block.set(encoder.encode('ustar  '), 257)
  block.set(encoder.encode(' '.repeat(CHECKSUM.length)), CHECKSUM.at)
  const sum = block.reduce((total, byte) => total + byte, 0)
  block.set(encoder.encode(`${sum.toString(8).padStart(6, '0')}\0`), CHECKSUM.at)
  return block
}

function partsOf({ path, file }: FolderFile): BlobPart[] {
  const name = encoder.encode(path)
  const entry = [header(name, file.size, REGULAR), file, padding(file.size)]
  if (name.length <= NAME_BYTES) return entry
  return [header(encoder.encode('././@LongLink'), name.length, LONG_NAME), name, padding(name.length), ...entry]
}

/** The largest file that an import holds. */
const MAX_FILE = 2_000_000_000

/** Returns the archive, which has the folder's name. */
export function packFolder(files: readonly FolderFile[]): Export {
  const [name = ''] = files[0]?.path.split('/') ?? []
  const oversized = files.reduce((total, { file }) => total + (file.size > MAX_FILE ? file.size : 0), 0)
  return Object.assign(new File([...files.flatMap(partsOf), new Uint8Array(2 * BLOCK)], name), oversized > 0 ? { oversized } : {})
}

/** Packs the folder that was chosen in a file input. */
export const packChosen = (files: FileList) => packFolder([...files].map((file) => ({ path: file.webkitRelativePath, file })))

const isDirectory = (entry: FileSystemEntry): entry is FileSystemDirectoryEntry => entry.isDirectory

/** A reader returns its entries in batches, and then an empty one. */
async function readAll(reader: FileSystemDirectoryReader, earlier: FileSystemEntry[] = []): Promise<FileSystemEntry[]> {
  const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject))
  earlier.push(...batch)
  return batch.length === 0 ? earlier : readAll(reader, earlier)
}

async function filesIn(entry: FileSystemEntry): Promise<FolderFile[]> {
  if (isDirectory(entry)) {
    const entries = await readAll(entry.createReader())
    return (await Promise.all(entries.map(filesIn))).flat()
  }
  const file = await new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject))
  return [{ path: entry.fullPath.slice(1), file }]
}

/** Returns the file that was dropped, or the folder as an archive. It must be called while the event is handled. */
export async function droppedExport(data: DataTransfer): Promise<File | undefined> {
  const [file] = data.files
  const entry = data.items?.[0]?.webkitGetAsEntry?.()
  return entry?.isDirectory === true ? packFolder(await filesIn(entry)) : file
}
