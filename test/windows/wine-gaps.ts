export const WINE_GAPS: readonly RegExp[] = []
