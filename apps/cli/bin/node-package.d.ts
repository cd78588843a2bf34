export declare function nodePackage(platform: string, arch: string): { name: string; program: string }
