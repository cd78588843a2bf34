export declare function rebrand(bytes: Buffer, png: Buffer, version: string): Buffer
export declare function ico(png: Buffer): Buffer
