import { z } from 'zod'

/** Maximum number of named STUN servers that a node uses. */
export const MAX_STUN_SERVERS = 8

const HOST_AND_PORT = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?:([1-9]\d{0,4})$/i

/** A STUN server as `HOST:PORT`, where the host is a DNS name or an IPv4 address. */
export const stunServerSchema = z
  .string()
  .refine(
    (text) => Number(HOST_AND_PORT.exec(text)?.[1]) <= 65_535,
    'expected HOST:PORT, such as stun.example.org:3478',
  )
