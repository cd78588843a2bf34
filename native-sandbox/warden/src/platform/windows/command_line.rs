//! Builds the command line and the environment of a Windows process. Arguments are quoted so that a
//! C or Rust program receives them unchanged.

/// Quotes and joins arguments into a command line for `CreateProcessW`, without the final NUL.
pub fn join(arguments: &[&str]) -> String {
    arguments.iter().map(|argument| quote(argument)).collect::<Vec<_>>().join(" ")
}

/// Quotes one argument. Backslashes are doubled only if they come right before a quotation mark.
fn quote(argument: &str) -> String {
    let is_plain = !argument.is_empty() && !argument.contains([' ', '\t', '\n', '\u{b}', '"']);
    if is_plain {
        return argument.to_owned();
    }
    let mut line = String::from("\"");
    let mut backslashes = 0;
    for character in argument.chars() {
        if character == '"' {
            line.push_str(&"\\".repeat(backslashes + 1));
        }
        backslashes = if character == '\\' { backslashes + 1 } else { 0 };
        line.push(character);
    }
    line.push_str(&"\\".repeat(backslashes));
    line.push('"');
    line
}

/// Encodes text as NUL-terminated UTF-16. `None` if the text contains a NUL.
pub fn wide(text: &str) -> Option<Vec<u16>> {
    let is_whole = !text.contains('\0');
    is_whole.then(|| text.encode_utf16().chain([0]).collect())
}

/// The environment block for `CreateProcessW`, with only the variables that Windows itself needs, in sorted order.
/// Without `LOCALAPPDATA`, starting a process in an AppContainer fails with error 203.
pub fn environment(lookup: impl Fn(&str) -> Option<String>) -> Option<Vec<u16>> {
    let root = lookup("SystemRoot").unwrap_or_else(|| r"C:\Windows".to_owned());
    // The agent starts the warden with few variables, but USERPROFILE is always among them.
    let local = lookup("LOCALAPPDATA")
        .unwrap_or_else(|| format!(r"{}\AppData\Local", lookup("USERPROFILE").as_ref().unwrap_or(&root)));
    Some([wide(&format!("LOCALAPPDATA={local}"))?, wide(&format!("SystemRoot={root}"))?, vec![0]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses a command line by the documented rules: 2n backslashes before a quote yield n backslashes and a
    /// delimiter.
    fn split(line: &str) -> Vec<String> {
        let mut arguments = Vec::new();
        let (mut current, mut is_quoted, mut has_one, mut backslashes) = (String::new(), false, false, 0);
        for character in line.chars().chain([' ']) {
            if character == '\\' {
                backslashes += 1;
                continue;
            }
            let literal = if character == '"' { backslashes / 2 } else { backslashes };
            current.push_str(&"\\".repeat(literal));
            has_one |= backslashes > 0;
            match character {
                '"' if backslashes % 2 == 1 => current.push('"'),
                '"' => (is_quoted, has_one) = (!is_quoted, true),
                ' ' | '\t' if !is_quoted => {
                    if std::mem::take(&mut has_one) || !current.is_empty() {
                        arguments.push(std::mem::take(&mut current));
                    }
                }
                other => current.push(other),
            }
            backslashes = 0;
        }
        arguments
    }

    #[test]
    fn sbx_2_quoted_arguments_round_trip() {
        let hard = [
            "",
            "plain",
            r"C:\Program Files\Askee\askee-runner.exe",
            r#"say "hi""#,
            r"ends with \",
            r#"\" \\" \\\" "#,
            "tab\there",
            r"\\server\share name\",
        ];
        assert_eq!(split(&join(&hard)), hard);
        for first in hard {
            for second in hard {
                assert_eq!(split(&join(&[first, second])), [first, second]);
            }
        }
    }

    #[test]
    fn sbx_2_the_environment_has_only_what_an_app_container_needs() {
        let block =
            |lookup: fn(&str) -> Option<String>| String::from_utf16(&environment(lookup).unwrap()).unwrap();
        assert_eq!(
            block(|name| Some(name.to_lowercase())),
            "LOCALAPPDATA=localappdata\0SystemRoot=systemroot\0\0"
        );
        assert_eq!(
            block(|name| (name == "USERPROFILE").then(|| "U:".to_owned())),
            "LOCALAPPDATA=U:\\AppData\\Local\0SystemRoot=C:\\Windows\0\0"
        );
    }

    #[test]
    fn sbx_2_text_with_a_nul_is_refused() {
        assert_eq!(wide("a\0b"), None);
        assert_eq!(wide("aé"), Some(vec![0x61, 0xe9, 0]));
    }
}
