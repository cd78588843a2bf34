import { describe, expect, it } from 'vitest'
import { parseInputDevices, readInputEventTime } from '../../src/freezer/input/devices.ts'

/** A sample of /proc/bus/input/devices. */
const LIST = `I: Bus=0019 Vendor=0000 Product=0001 Version=0000
N: Name="Power Button"
H: Handlers=kbd event0 

I: Bus=0011 Vendor=0001 Product=0001 Version=ab41
N: Name="AT Translated Set 2 keyboard"
H: Handlers=sysrq kbd event3 leds 

I: Bus=0003 Vendor=046d Product=c077 Version=0111
N: Name="Logitech USB Optical Mouse"
H: Handlers=mouse0 event4 

I: Bus=0000 Vendor=0000 Product=0000 Version=0000
N: Name="HDA Intel PCH Headphone"
H: Handlers=event9 
`

describe('input devices', () => {
  it('GOV-2 selects keyboards and mice from the kernel’s device list', () => {
    expect(parseInputDevices(LIST)).toEqual(['/dev/input/event0', '/dev/input/event3', '/dev/input/event4'])
    expect(parseInputDevices('')).toEqual([])
  })

  it('GOV-1 reads the timestamp of an input event', () => {
    const event = Buffer.alloc(24)
    event.writeBigInt64LE(1_700_000_000n, 0)
    event.writeBigInt64LE(250_999n, 8)
    expect(readInputEventTime(event)).toBe(1_700_000_000_250)
  })
})
