"""
The patterns of files that may hold a secret, in both packages and sent folders.

packages/jobs/src/inputs/private-files.ts reads this file as text, so that the `askee` command has the same
rule. Each pattern is therefore a raw string in triple quotes that is valid in JavaScript too, once its
comments and white space are removed. The patterns of paths ignore case, and see a path such as `/keys/a.pem`.
"""

#: Matches a path with a hidden file or folder, other than those that belong to data and hold no secret.
HIDDEN_PATH = r"""
    /\.(?!(?:
        # Zarr and NCZarr cannot read a dataset without these.
        z(?:array|attrs|group|metadata) | ncz(?:arr|array|attr|group)
        # Checkpoints of PyTorch, and the checksums of Hadoop and Spark.
        | metadata | [^/]+\.crc
        # What Git, macOS and Askee's own output folders leave beside data.
        | git(?:attributes|ignore|keep) | DS_Store | askee-(?:copies\.jsonl|run\.jsonl?|tables)
    )$)
"""

#: Matches the end of a path such as `/server.key`, `/aws_credentials.json`, `/secrets/prod.yaml`,
#: `/auth.token` or `/keys.txt`, but not `/secrets.html` or `/tokens.txt`.
KEY_LIKE_PATH = r"""
    # Either a suffix that marks keys or settings, whatever the name before it:
    \.(?:env|jks|kdbx|key|keystore|keytab|p12|pfx|ppk)$
    # Or the name of a private key of SSH:
    | /id_(?:dsa|ecdsa|ed25519|rsa)$
    # Or one of three kinds of name:
    | (?:
        # 1. A telling word after a separator, and perhaps more words, as in `/secrets/prod`.
        [/_.-]
        (?:credential|secret|password|passwd|netrc|(?:api|access|private)[_-]?key|service[_-]?account)s?
        (?:[/_-][^\s./]*)?
        # 2. A name whose last word is `token`.
        | [/_.-]token
        # 3. The whole name `key` or `keys`.
        | /keys?
    )
    # Such a name must have no suffix, or the suffix of a data file.
    (?:\.(?:cfg|conf|csv|dat|ini|json|pickle|pkl|properties|toml|txt|xml|ya?ml))?$
"""

#: Matches the heading of a private key and the start of the key. In JSON, the line end is escaped.
PRIVATE_KEY = r"""
    -----BEGIN\x20[A-Z\x20]*PRIVATE\x20KEY(?:\x20BLOCK)?----- (?:\s|\\[rn])+ [\w+/]{4}
"""
