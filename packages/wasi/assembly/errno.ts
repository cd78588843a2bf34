/** Error numbers of WASI preview 1. */
export const OK: i32 = 0
export const BADF: i32 = 8
export const EXIST: i32 = 20
export const INVAL: i32 = 28
export const ISDIR: i32 = 31
export const LOOP: i32 = 32
export const MFILE: i32 = 33
export const NAMETOOLONG: i32 = 37
export const NOENT: i32 = 44
export const NOSPC: i32 = 51
export const NOTDIR: i32 = 54
export const NOTEMPTY: i32 = 55
export const NOTSOCK: i32 = 57
export const PERM: i32 = 63
export const ROFS: i32 = 69
export const SPIPE: i32 = 70
export const NOTCAPABLE: i32 = 76
