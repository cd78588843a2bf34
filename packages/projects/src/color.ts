/** Converts pixels to sRGB, because a published picture carries no color profile. */
import type { Pixels } from '@askee/discovery/pictures'

/** Maps a stored value to linear light. Both range from 0 to 1. */
type ToneCurve = (value: number) => number

/** From the XYZ space of ICC profiles (D50) to linear sRGB. */
const XYZ_TO_SRGB = [
  [3.1339, -1.6169, -0.4906],
  [-0.9788, 1.9161, 0.0335],
  [0.0719, -0.229, 1.4052],
] as const
/** The gamma that PNG files state for sRGB. */
const SRGB_GAMMA = 1 / 2.2

/** Applies a PNG's gamma or an RGB matrix profile, such as Display P3 or Adobe RGB, in place. Other profiles are ignored. */
export function convertToSrgb(data: Uint8Array, { profile, gamma }: Pixels): void {
  const isPlain = !gamma || Math.abs(gamma - SRGB_GAMMA) < 0.01
  const fromGamma = (channel: number, value: number) =>
    [0, 1, 2].map((to) => (to === channel ? value ** (1 / (gamma as number)) : 0))
  const toLight = (profile && readProfile(profile)) ?? (isPlain ? undefined : fromGamma)
  if (toLight === undefined) return
  // For each channel and value, the linear red, green and blue that it contributes.
  const tables = [0, 1, 2].map((channel) => Array.from({ length: 256 }, (_, n) => toLight(channel, n / 255)))
  for (let at = 0; at < data.length; at += 4) {
    const parts = tables.map((table, channel) => table[data[at + channel] as number] as number[])
    for (let to = 0; to < 3; to++) {
      const light = Math.min(
        1,
        Math.max(
          0,
          parts.reduce((sum, part) => sum + (part[to] as number), 0),
        ),
      )
      data[at + to] = Math.round(
        255 * (light < 0.0031308 ? 12.92 * light : 1.055 * light ** (1 / 2.4) - 0.055),
      )
    }
  }
}

function readProfile(profile: Buffer): ((channel: number, value: number) => number[]) | undefined {
  // The table of tags follows a header of 128 bytes. A missing tag or a wrong offset throws a RangeError.
  const tag = (name: string): Buffer => {
    const entry = profile.indexOf(name, 132)
    return profile.subarray(profile.readUInt32BE(entry < 0 ? entry : entry + 4))
  }
  try {
    const channels = [...'rgb'].map((name) => {
      const xyz = [8, 12, 16].map((at) => tag(`${name}XYZ`).readInt32BE(at) / 65_536)
      const primary = XYZ_TO_SRGB.map((row) => row.reduce((sum, k, i) => sum + k * (xyz[i] as number), 0))
      return { primary, curve: readCurve(tag(`${name}TRC`)) }
    })
    for (const { curve } of channels) curve(1)
    return (channel, value) =>
      channels[channel]!.primary.map((share) => share * channels[channel]!.curve(value))
  } catch {
    return undefined
  }
}

function readCurve(tag: Buffer): ToneCurve {
  if (tag.toString('latin1', 0, 4) === 'para') {
    const count = tag.readUInt16BE(8) < 3 ? 1 : 5
    const [g = 1, a = 1, b = 0, c = 0, d = 0] = Array.from(
      { length: count },
      (_, i) => tag.readInt32BE(12 + 4 * i) / 65_536,
    )
    return (value) => (value < d ? c * value : (a * value + b) ** g)
  }
  const count = tag.readUInt32BE(8)
  if (count < 2) return (value) => value ** (count === 0 ? 1 : tag.readUInt16BE(12) / 256)
  return (value) => tag.readUInt16BE(12 + 2 * Math.round(value * (count - 1))) / 65_535
}
