/** Black on white. Sizes follow the width of the sheet, and on paper the picture and the code share what the text leaves. */
export const POSTER_STYLE = `
@page { margin: 14mm }
html { background: #fff; color: #000; font: min(3.4vw, 22px) / 1.3 system-ui, "Liberation Sans", Arial, sans-serif }
body { margin: 0 }
main { max-width: 31rem; margin: 0 auto; padding: 1rem; text-align: center; overflow-wrap: anywhere }
h1, p, img { margin: 0 0 0.7rem; overflow: hidden }
img { display: block; width: 100%; height: 12rem; object-fit: cover }
h1 { font-size: 2.1rem; line-height: 1.2 }
img + h1 { font-size: 1.7rem }
.purpose { font-size: 1.2rem }
.about { font-size: 0.75rem }
.long h1 { font-size: 1.2rem }
.long .purpose { font-size: 0.75rem }
.code svg { width: 22rem }
img ~ .code svg { width: 15rem }
.note { font-size: 0.65rem }
@media print {
  main { display: flex; flex-direction: column; justify-content: center; height: 99vh; padding: 0 }
  main > * { flex: none }
  main > img { flex: 0 2 14rem; min-height: 0 }
  main > .code { flex: 0 1 24rem; min-height: 0 }
  main > .code svg { width: 100%; height: 100% }
}
`
