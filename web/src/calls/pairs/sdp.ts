/** Reads and adjusts session descriptions. */

/** A constant bitrate, so that the sizes of packets reveal nothing about the words. */
const VOICE_FORMAT = 'minptime=20;maxaveragebitrate=32000;cbr=1;stereo=0;usedtx=0;useinbandfec=1'

/** Returns a remote description that asks for VOICE_FORMAT, whatever its author has asked for. */
export function withVoiceFormat(sdp: string): string {
  const [map, type] = /^a=rtpmap:(\d+) opus\/.*\r\n/imu.exec(sdp) ?? []
  if (map === undefined) return sdp
  return sdp.replace(new RegExp(`^a=fmtp:${type} .*\r\n`, 'mu'), '').replace(map, `${map}a=fmtp:${type} ${VOICE_FORMAT}\r\n`)
}

export const candidatesIn = (sdp: string): string[] => sdp.match(/(?<=^a=)candidate:[^\r\n]+/gmu) ?? []

/** Returns the name that ICE has for the connection behind a description. */
export const connectionIn = (sdp: string) => /^a=ice-ufrag:(\S+)/mu.exec(sdp)?.[1]

export const hasRelayCandidate = (sdp: string) => candidatesIn(sdp).some((candidate) => candidate.includes(' typ relay'))
