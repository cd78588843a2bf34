// Output of reals with gfortran's digits and columns, which researchers' scripts and reference files expect.
#pragma once
#include "edit-output.h"
#include "emit-encoded.h"
#include <cstdio>
#include <cstring>

namespace Fortran::runtime::io {

template <int KIND> struct GfortranReal {
  using Real = typename RealOutputEditing<KIND>::BinaryFloatingPoint;
  static constexpr int digits = KIND == 16 ? 36 : KIND == 8 ? 17 : 9;
  static constexpr int exponentDigits = KIND == 16 ? 4 : KIND == 8 ? 3 : 2;
  static constexpr int width = digits + exponentDigits + 5;

  char text[128];
  int length = 0;
  // The blanks that take the place of the exponent.
  int padding = 0;

  void Append(Real x, const MutableModes &modes, bool isG0, bool isPart = false) {
    char buffer[Real::maxDecimalConversionDigits + EXTRA_DECIMAL_CONVERSION_SPACE];
    auto converted = decimal::ConvertToDecimal(buffer, sizeof buffer, {}, digits, modes.round, x);
    int exponent = x.IsZero() ? 1 : converted.decimalExponent;
    bool isFixed = exponent >= 0 && exponent <= digits;
    int whole = isFixed ? exponent : isG0 && modes.scale != 1 ? 0 : 1;
    int shown = !isFixed && isPart ? digits + 1 : digits;
    if (shown > digits) converted = decimal::ConvertToDecimal(buffer, sizeof buffer, {}, shown, modes.round, x);
    const char *next = converted.str + (*converted.str == '-' || *converted.str == '+');
    if (!x.IsNaN() && x.IsNegative()) text[length++] = '-';
    else if (!x.IsNaN() && (modes.editingFlags & signPlus)) text[length++] = '+';
    if (x.IsNaN() || x.IsInfinite()) {
      length += sprintf(text + length, x.IsNaN() ? "NaN" : isG0 || isPart ? "Inf" : "Infinity");
      return;
    }
    if (whole == 0) text[length++] = '0';
    for (int i = 0; i <= shown; i++) {
      if (i == whole) text[length++] = modes.editingFlags & decimalComma ? ',' : '.';
      if (i < shown) text[length++] = next < converted.str + converted.length ? *next++ : '0';
    }
    if (isFixed) padding = exponentDigits + 2;
    else length += sprintf(text + length, "E%+0*d", exponentDigits + 1, exponent - whole);
  }

  bool EmitField(IoStatementState &io, int columns) {
    io.get_if<ListDirectedStatementState<Direction::Output>>()->set_lastWasUndelimitedCharacter(false);
    return (!io.GetConnectionState().NeedAdvance(1 + columns) || io.AdvanceRecord()) &&
        EmitRepeated(io, ' ', 1 + columns - length - padding) && EmitAscii(io, text, length) && EmitRepeated(io, ' ', padding);
  }

  template <typename T> bool WriteField(IoStatementState &io, T x, DataEdit edit) {
    bool isDecimal = std::strchr("DEFG", edit.descriptor) && edit.variation != 'X';
    if (isDecimal && Real{x}.IsInfinite()) {
      Append(Real{x}, edit.modes, false);
      if (length <= edit.width.value_or(0)) return EmitRepeated(io, ' ', *edit.width - length) && EmitAscii(io, text, length);
    }
    if (isDecimal && edit.width == 0 && !edit.expoDigits) edit.expoDigits = exponentDigits;
    return RealOutputEditing<KIND>{io, x}.Edit(edit);
  }

  template <typename T> bool Write(IoStatementState &io, T x, const DataEdit &edit) {
    bool isG0 = edit.descriptor == 'G' && edit.width == 0 && !edit.digits;
    if (!isG0 && !edit.IsListDirected()) return WriteField(io, x, edit);
    Append(Real{x}, edit.modes, isG0);
    return isG0 ? EmitAscii(io, text, length) : EmitField(io, width);
  }

  template <typename T> bool WriteComplex(IoStatementState &io, T re, T im, const MutableModes &modes) {
    text[length++] = '(';
    Append(Real{re}, modes, false, true);
    text[length++] = modes.editingFlags & decimalComma ? ';' : ',';
    Append(Real{im}, modes, false, true);
    text[length++] = ')';
    padding = 0;
    return EmitField(io, 2 * width + 3);
  }
};

}
