import { describe, expect, it } from 'vitest'
import { describeOmittablePackages, listUnreachablePackages } from '../../src/python/packages.ts'

it.each([
  ['numpy', ''],
  ['sklearn', 'scipy sklearn'],
  ['plot', 'matplotlib'],
  ['import_module', 'scipy sklearn matplotlib sympy'],
])('WSM-8 a function that names %s gets the packages that it is likely to import', (word, expected) => {
  const { likely } = describeOmittablePackages()
  const sent = ['scipy', 'sklearn', 'matplotlib', 'sympy'].filter((name) => likely[name]?.includes(word))
  expect(sent.join(' ')).toBe(expected)
})

describe('WSM-8 the packages that a script cannot import', () => {
  it.each([
    ['import sys, numpy', ''],
    ['from PIL import Image', 'PIL'],
    ['import pylab', 'PIL matplotlib'],
    ['def f():\n  try: import pandas\n  except: pass', 'PIL matplotlib scipy openpyxl'],
    ['from sklearn.svm import SVC', 'PIL matplotlib scipy openpyxl sklearn'],
    ['table.plot(backend="seaborn")', 'PIL matplotlib scipy openpyxl sklearn sympy'],
  ])('exclude what %j imports lazily or transitively', (source, expected) => {
    const omitted = listUnreachablePackages(['import helper', source], ['data.csv'])
    const sample = ['PIL', 'matplotlib', 'scipy', 'openpyxl', 'sklearn', 'sympy', 'networkx']
    expect(sample.filter((name) => !omitted.includes(name)).join(' ')).toBe(expected)
  })

  it.each([
    'from importlib import util',
    'f"{eval(text)}"',
    'runpy.run_path(path)',
    'np.load(path, allow_pickle=True)',
    'np.load(path, None, True)',
    'from sys import argv, path',
    'import sys as system',
    'joblib.load(path)',
    'sys.path.append("code.zip")',
    'open("made.py", "w").write(text)',
  ])('are none if it has %s', (source) => {
    expect(listUnreachablePackages([source], [])).toEqual([])
  })

  it.each(['plugin.py', 'MODEL.PKL'])('are none if its tasks have %s', (file) => {
    expect(listUnreachablePackages([''], ['data.csv', file])).toEqual([])
  })
})
