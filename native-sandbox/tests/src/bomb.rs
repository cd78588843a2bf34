//! A module that is expensive to compile. It is encoded directly, because parsing its text would take longer than the tests.

use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, ExportKind, ExportSection, Function, FunctionSection, GlobalSection,
    GlobalType, MemorySection, MemoryType, Module, TypeSection, ValType,
};

/// Enough functions that even a fast computer needs about ten times the smallest CPU limit, which is one second.
const FUNCTIONS: usize = 60;
const LOCALS: u32 = 400;

/// Builds a module that takes many seconds and more than 64 MiB to compile. It has the exports of an instrumented module.
pub fn compile_bomb() -> Vec<u8> {
    let mut types = TypeSection::new();
    types.ty().function([], []);
    let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
    let function = long_function();
    for _ in 0..FUNCTIONS {
        functions.function(0);
        code.function(&function);
    }
    let mut memories = MemorySection::new();
    memories.memory(MemoryType {
        minimum: 1,
        maximum: Some(4),
        memory64: false,
        shared: false,
        page_size_log2: None,
    });
    let mut globals = GlobalSection::new();
    let mutable = |val_type| GlobalType { val_type, mutable: true, shared: false };
    globals.global(mutable(ValType::I64), &ConstExpr::i64_const(0));
    globals.global(mutable(ValType::I32), &ConstExpr::i32_const(1000));
    let mut exports = ExportSection::new();
    exports.export("memory", ExportKind::Memory, 0).export("run", ExportKind::Func, 0);
    exports.export("askee_fuel", ExportKind::Global, 0).export("askee_stack", ExportKind::Global, 1);

    let mut module = Module::new();
    module
        .section(&types)
        .section(&functions)
        .section(&memories)
        .section(&globals)
        .section(&exports)
        .section(&code);
    module.finish()
}

/// Builds a long function with many live values.
fn long_function() -> Function {
    let mut function = Function::new([(LOCALS, ValType::I64)]);
    let mut body = function.instructions();
    for at in 0..20_000 {
        let [a, b, c] = [at * 7, at * 13 + 1, at * 29 + 2].map(|index| index % LOCALS);
        body.local_get(a).local_get(b).i64_mul().local_get(c).i64_xor().local_set(a);
        if at % 8 == 0 {
            body.local_get(c).i64_eqz().if_(BlockType::Empty).local_get(b).local_set(c).end();
        }
    }
    body.end();
    function
}
