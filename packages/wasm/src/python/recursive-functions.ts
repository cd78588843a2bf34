/**
 * The functions of CPython through which recursion passes, as regular expressions for whole names. One that is missing here
 * still works, but its frames stay on the call stack, which limits a recursion through it to some hundred levels.
 */

/** Every recursion in the interpreter passes through one of these. Each call of one costs a few instructions more. */
export const ENTRIES = `
  _PyEval_EvalFrameDefault PyObject_Repr PyObject_Str PyObject_RichCompare
  (elif_stmt|expression|factor|sum|primary|disjunction)_rule
  astfold_(stmt|expr) symtable_visit_(stmt|expr) codegen_(visit_stmt|visit_expr|jump_if)
  (ast2obj|obj2ast)_(stmt|expr) ast2obj_list validate_(stmts|expr) append_ast_expr
  scan_once_unicode encoder_listencode_obj save _elementtree_Element___deepcopy___impl
  gen_close _gen_throw abstract_issubclass exceptiongroup_split_recursive print_exception_recursive`

const CALLS = `
  _PyEval_Vector _PyFunction_Vectorcall PyEval_EvalCode _Py_VectorCall(Instrumentation)?_StackRefSteal
  _?PyObject_(Call|CallNoArgs|CallOneArg|CallObject|Call_Prepend|MakeTpCall|Vectorcall\\w*) _PyVectorcall_Call
  (cfunction|method|partial|attrgetter|itemgetter|methodcaller)_vectorcall\\w*
  (cfunction|type|wrapper|wrapperdescr|partial|keyobject|lru_cache)_call \\w+_lru_cache_wrapper`

const SPECIAL_METHODS = `
  slot_(tp|nb|sq|mp)_\\w+ vectorcall_(maybe|method) maybe_call_special_\\w+ _Py_slot_tp_getattr\\w+ call_attribute
  wrap_(call|init|setattr|descr_get|binaryfunc|unaryfunc|hashfunc|lenfunc) tp_new_wrapper property_descr_(get|set)
  PyObject_(GetAttr|GetOptionalAttr|SetAttr|GenericGetAttr|GenericSetAttr|GetItem|SetItem|Size|Hash|IsTrue|Format)
  PyObject_(RichCompareBool|IsInstance|GetIter) _PyObject_(Generic[GS]etAttrWithDict|GetAttrStackRef|GetMethodStackRef)
  PyNumber_(Add|Subtract|Multiply|MatrixMultiply|TrueDivide|Negative|And|Or|InPlaceAdd|Float) binary_i?op1? ternary_op
  PySequence_Contains _PyDict_Subscript\\w* dict_subscript defdict_missing object___format__\\w* object_str`

const ITERATION = `
  gen_(send|send_ex|iternext|close_iter|throw) PyGen_am_send _?PyIter_(Next|NextItem|Send) _PyForIter_VirtualIteratorNext
  (map|filter|zip|enum|chain|islice|starmap|accumulate|groupby|takewhile|dropwhile|filterfalse|zip_longest)_next
  _Py(List_Extend|Set_Update|Eval_UnpackIterableStackRef)
  _?list_extend\\w* (list|tuple|set|frozenset|unicode)_vectorcall PySequence_(Tuple|List|Fast) tuple_new_impl
  (PyUnicode|unicode)_[jJ]oin make_new_set set_update_\\w+ list_sort(_impl)? min_max _functools_reduce\\w*
  builtin_(sorted|sum|min|max|any|all|next|len|hash|repr|format|getattr|hasattr|eval|exec)
  pattern_subx _sre_SRE_Pattern_sub`

const CONTAINERS = `
  (list|tuple|dict|odict|set|deque|defdict|namespace)_(repr|richcompare) anydict_repr_impl tuple_hash
  PyUnicodeWriter_Write(Repr|Str) PyUnicode_Format (do_string_format|build_string) _PyUnicode_do_string_format
  _parse_(array|object)_unicode encoder_(listencode_(list|dict)|encode_key_value)
  save_(reduce|list|dict|tuple|set|frozenset) batch_(list|list_exact|dict) deepcopy`

const COMPILER = `
  (if_expression|power|lambdef)_rule astfold_body validate_(body|exprs)
  codegen_(body|ifexp|boolop|compare|call|call_helper_impl|subscript|tuple|list)`

export const RECURSIVE_GROUPS = [CALLS, SPECIAL_METHODS, ITERATION, CONTAINERS, COMPILER]

export const PARSER = '\\w+_rule _PyPegen_parse'

/** Functions that the interpreter's loop calls often, and that run no Python code. */
export const TERMINAL = `
  _?Py(Float|Long|CompactLong|Slice|Cell|Mem)_\\w+ _?PyUnicode_(Equal|Concat|Append|ExactDealloc|READ_CHAR)
  _Py(List|Tuple)_(FromStackRef\\w+|AppendTakeRef\\w*) _PyFrame_Push\\w+ _PyEvalFramePushAndInit _PyThreadState_PopFrame
  _Py_Specialize_\\w+ _Py_ReachedRecursionLimit PyType_(IsSubtype|GenericAlloc)`
