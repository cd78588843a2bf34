export declare function rebrandExecutable(bytes: Buffer, png: Buffer, version: string): Buffer
export declare function encodeIco(png: Buffer): Buffer
