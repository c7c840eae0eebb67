/** Turns a recorder's live stream into a finished file, with a length, an index and keyframe flags. Nothing is encoded again. */
import {
  BufferSource, BufferTarget, EncodedAudioPacketSource, EncodedPacketSink, Input, MP4, Mp4OutputFormat, Output, WEBM, WebMOutputFormat,
} from 'mediabunny'

/** Each cluster adds a header and an entry in the index. */
const CLUSTER_SECONDS = 5

/** Copies the sound of a WebM or MP4 file into a new one of the same format. It rejects for any other file, or one without sound. */
export async function remux(recording: ArrayBuffer): Promise<ArrayBuffer> {
  const input = new Input({ source: new BufferSource(recording), formats: [WEBM, MP4] })
  const track = await input.getPrimaryAudioTrack()
  const codec = await track?.getCodec()
  const decoderConfig = await track?.getDecoderConfig()
  if (!track || !codec || !decoderConfig) throw new Error('the file has no sound in a known codec')

  const isMp4 = (await input.getFormat()) === MP4
  const format = isMp4 ? new Mp4OutputFormat({ fastStart: 'in-memory' }) : new WebMOutputFormat({ minimumClusterDuration: CLUSTER_SECONDS })
  const output = new Output({ format, target: new BufferTarget() })
  const source = new EncodedAudioPacketSource(codec)
  output.addAudioTrack(source)
  await output.start()
  let start: number | undefined
  for await (const packet of new EncodedPacketSink(track).packets()) {
    start ??= packet.timestamp
    await source.add(packet.clone({ timestamp: packet.timestamp - start }), { decoderConfig })
  }
  await output.finalize()
  if (start === undefined || output.target.buffer === null) throw new Error('the file has no packets')
  return output.target.buffer
}
