// Reads vectors.json with what docs/reference/protocol.md says and Go's standard library: no code of Askee. Run: go run reader.go vectors.json
package main

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/hpke"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"os"
	"strings"
)

var checked int

func check(what string, holds bool) {
	if !holds {
		fmt.Fprintln(os.Stderr, "differs: "+what)
		os.Exit(1)
	}
	checked++
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type object = map[string]any

func at(value any, path ...string) any {
	for _, name := range path {
		value = value.(object)[name]
	}
	return value
}
func text(value any, path ...string) string   { return at(value, path...).(string) }
func raw(value any, path ...string) []byte    { return must(hex.DecodeString(text(value, path...))) }
func number(value any, path ...string) uint64 { return uint64(at(value, path...).(float64)) }
func sum(parts ...[]byte) []byte {
	digest := sha256.Sum256(bytes.Join(parts, nil))
	return digest[:]
}

// ---- canonical dag-cbor

type decoder struct{ rest []byte }

func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.rest)) {
		panic("cut off")
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

func (d *decoder) value() any {
	first := d.take(1)[0]
	major, minor := first>>5, first&31
	if major == 7 {
		switch minor {
		case 20, 21:
			return minor == 21
		case 22:
			return nil
		case 27:
			return math.Float64frombits(binary.BigEndian.Uint64(d.take(8)))
		}
		panic("a simple value or float that is not canonical")
	}
	n := uint64(minor)
	if minor >= 24 {
		size := uint64(1) << (minor - 24)
		if minor > 27 {
			panic("no length")
		}
		n = 0
		for _, b := range d.take(size) {
			n = n<<8 | uint64(b)
		}
		if n < 24 || size > 1 && n>>(size*4) == 0 {
			panic("not the shortest form")
		}
	}
	switch major {
	case 0:
		return n
	case 1:
		return -1 - int64(n)
	case 2:
		return d.take(n)
	case 3:
		return string(d.take(n))
	case 4:
		list := []any{}
		for ; n > 0; n-- {
			list = append(list, d.value())
		}
		return list
	case 5:
		fields, last := object{}, ""
		for i := uint64(0); i < n; i++ {
			key := d.value().(string)
			if i > 0 && (len(key) < len(last) || len(key) == len(last) && key <= last) {
				panic("keys out of order")
			}
			fields[key], last = d.value(), key
		}
		return fields
	}
	panic("a tag")
}

func decode(encoded []byte) object {
	d := decoder{encoded}
	value := d.value().(object)
	if len(d.rest) > 0 {
		panic("more than one value")
	}
	return value
}

// ---- node ids, signed documents, hashes

const alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

func multihash(id string) []byte {
	n := new(big.Int)
	for _, c := range id {
		n.Mul(n, big.NewInt(58)).Add(n, big.NewInt(int64(strings.IndexRune(alphabet, c))))
	}
	// The leading 1 is the leading zero byte.
	return append([]byte{0}, n.Bytes()...)
}

func publicKey(id string) ed25519.PublicKey {
	hash := multihash(id)
	if len(hash) != 38 || !bytes.Equal(hash[:6], []byte{0, 36, 8, 1, 18, 32}) {
		panic("no id of an Ed25519 key")
	}
	return hash[6:]
}

func verify(what, domain, signer string, document []byte) object {
	envelope := decode(document)
	check(what+": signer", envelope["signer"] == signer)
	body := envelope["body"].([]byte)
	signed := append([]byte(domain+"\x00"), body...)
	check(what+": signature", ed25519.Verify(publicKey(signer), signed, envelope["signature"].([]byte)))
	return decode(body)
}

func domainHash(domain string, parts ...[]byte) string {
	message := []byte(domain + "\x00")
	for _, part := range parts {
		message = binary.BigEndian.AppendUint32(message, uint32(len(part)))
		message = append(message, part...)
	}
	return hex.EncodeToString(sum(message))
}

func documents(v any) {
	claim := at(v, "claim")
	claimed := strings.Join([]string{text(claim, "module"), text(claim, "input"), text(claim, "output"), "", text(claim, "fuel")}, "/")
	check("claim digest", domainHash("askee/claim/1", []byte(claimed)) == text(claim, "digest"))
	commitment := domainHash("askee/commit/1", raw(claim, "digest"), raw(claim, "nonce"), []byte(text(claim, "node")), []byte(text(claim, "lease")))
	check("commitment", commitment == text(claim, "commitment"))

	bodies := map[string]object{}
	for i, item := range at(v, "signed").([]any) {
		domain := text(item, "domain")
		body := verify(domain, domain, text(item, "signer"), raw(item, "bytes"))
		if i == 0 {
			check("campaign id", hex.EncodeToString(sum(raw(item, "bytes"))) == text(v, "campaign"))
			check("version 1", body["v"] == uint64(1) && body["minReputation"] == 0.5)
		}
		bodies[domain] = body
	}
	check("features", bodies["askee/campaign/1"]["needs"].([]any)[0] == "large-inputs")
	promised := bodies["askee/commitment/1"]["commitments"].([]any)[0].(object)
	check("promise", promised["hash"] == commitment && promised["lease"] == text(claim, "lease"))
	receipt := bodies["askee/receipts/1"]["receipts"].([]any)[0].(object)
	check("receipt", receipt["output"] == text(claim, "output") && receipt["trap"] == nil && fmt.Sprint(receipt["fuel"]) == text(claim, "fuel"))
	settled := bodies["askee/settlement/1"]["settlements"].([]any)[0].(object)
	check("settlement", settled["outcome"] == "accepted" && settled["credit"] == receipt["fuel"])
}

// ---- the mesh

func frame(v any, kind byte) []byte {
	whole := raw(v, "bytes")
	check("frame length", binary.BigEndian.Uint32(whole) == uint32(len(whole)-4))
	check("frame kind and id", whole[4] == kind && uint64(binary.BigEndian.Uint32(whole[5:])) == number(v, "id"))
	return whole[9:]
}

func mesh(v any) {
	frames := at(v, "frames")
	request := frame(at(frames, "request"), 1)
	check("deadline", uint64(binary.BigEndian.Uint32(request)) == number(frames, "request", "deadline"))
	check("largest answer", uint64(binary.BigEndian.Uint32(request[4:])) == number(frames, "request", "largestAnswer"))
	end := 9 + int(request[8])
	check("protocol", string(request[9:end]) == text(frames, "request", "protocol"))
	check("request body", bytes.Equal(request[end:], raw(frames, "request", "body")))
	check("answer body", bytes.Equal(frame(at(frames, "answer"), 2), raw(frames, "answer", "body")))
	refusal := frame(at(frames, "refusal"), 3)
	check("refusal", uint64(refusal[0]) == number(frames, "refusal", "origin") && string(refusal[2:2+refusal[1]]) == text(frames, "refusal", "code"))
	check("cancel", len(frame(at(frames, "cancel"), 4)) == 0)

	block := at(v, "block")
	asked := binary.BigEndian.AppendUint32(raw(block, "digest"), uint32(number(block, "offset")))
	asked = append(binary.BigEndian.AppendUint32(asked, uint32(number(block, "length"))), byte(number(block, "flags")))
	check("block request", bytes.Equal(asked, raw(block, "request")))
	answer := raw(block, "answer")
	check("block answer", int(binary.BigEndian.Uint32(answer)) == len(answer)-9 && answer[8] == 0 && bytes.Equal(sum(answer[9:]), raw(block, "digest")))

	record := at(v, "record")
	body := verify("record", "askee/record/1", text(record, "owner"), raw(record, "bytes"))
	key := fmt.Sprintf("/askee/%s/%s/%s", body["namespace"], text(record, "owner"), body["name"])
	check("record key", key == string(raw(record, "key")))

	gossip := at(v, "gossip")
	id := sum([]byte(text(gossip, "topic")), multihash(text(gossip, "from")), raw(gossip, "seqno"), raw(gossip, "data"))
	check("message id", bytes.Equal(id[:20], raw(gossip, "id")))
}

// ---- a session

func kid(use string, public []byte) string {
	return hex.EncodeToString(sum([]byte("askee/kid/1\x00"+use+"\x00"), public)[:16])
}

// Opens an envelope: header and body.
func open(what string, envelope []byte, seed []byte) (object, object) {
	parts := decode(envelope)
	hdr, enc, ct := parts["hdr"].([]byte), parts["enc"].([]byte), parts["ct"].([]byte)
	header := decode(hdr)
	signed := bytes.Join([][]byte{[]byte("askee/envelope/1\x00"), hdr, enc, ct}, nil)
	check(what+": signature", ed25519.Verify(publicKey(header["from"].(string)), signed, parts["sig"].([]byte)))
	private := must(ecdh.X25519().NewPrivateKey(seed))
	check(what+": kid", header["toKid"] == kid("sealing", private.PublicKey().Bytes()))
	check(what+": fromKid", header["fromKid"] == kid("signing", publicKey(header["from"].(string))))
	key := must(hpke.NewDHKEMPrivateKey(private))
	recipient := must(hpke.NewRecipient(enc, key, hpke.HKDFSHA256(), hpke.AES256GCM(), nil))
	return header, decode(must(recipient.Open(hdr, ct)))
}

// Canonical dag-cbor of a map of short texts and small numbers, its keys in order.
func encodeMap(fields ...any) []byte {
	out := []byte{0xa0 | byte(len(fields)/2)}
	for _, field := range fields {
		switch value := field.(type) {
		case int:
			out = append(out, byte(value))
		case string:
			if len(value) < 24 {
				out = append(out, 0x60|byte(len(value)))
			} else {
				out = append(out, 0x78, byte(len(value)))
			}
			out = append(out, value...)
		}
	}
	return out
}

func session(v any) {
	hello, accept := raw(v, "hello"), raw(v, "accept")
	helloHeader, opened := open("hello", hello, raw(v, "responderSealingSeed"))
	acceptHeader, answer := open("accept", accept, raw(v, "initiatorSealingSeed"))
	check("accept names the hello", bytes.Equal(answer["hello"].([]byte), sum(hello)) && answer["sid"] == opened["sid"])

	share := must(ecdh.X25519().NewPrivateKey(raw(v, "initiatorShareSeed")))
	check("share", bytes.Equal(share.PublicKey().Bytes(), opened["share"].([]byte)))
	secret := must(share.ECDH(must(ecdh.X25519().NewPublicKey(answer["share"].([]byte)))))
	ikm := bytes.Join([][]byte{secret, opened["secret"].([]byte), answer["secret"].([]byte)}, nil)
	info := encodeMap("sid", opened["sid"], "conv", text(v, "conversation"), "cipher", "aes-256-gcm", "domain", "askee/session/1",
		"layers", "single", "direction", 0, "initiator", helloHeader["from"], "responder", helloHeader["to"],
		"initiatorKid", acceptHeader["toKid"], "responderKid", helloHeader["toKid"])
	keys := must(hkdf.Key(sha256.New, ikm, sum(sum(hello), sum(accept)), string(info), 44))

	message := raw(v, "message")
	header, sealed := message[:52], message[52:]
	check("length", int(binary.BigEndian.Uint32(header[48:])) == len(sealed))
	check("session id", hex.EncodeToString(header[4:20]) == opened["sid"])
	nonce := keys[32:]
	for i, b := range header[20:26] {
		nonce[6+i] ^= b
	}
	gcm := must(cipher.NewGCM(must(aes.NewCipher(keys[:32]))))
	content := must(gcm.Open(nil, nonce, sealed, header))
	end := 1 + int(content[0])
	check("type", string(content[1:end]) == text(v, "type"))
	check("body", bytes.Equal(content[end:], raw(v, "body")))
}

// ---- a message by which partners know each other

func behavior(v any) {
	secret := raw(v, "announcingSecret")
	announcement := sum([]byte("askee/session-forms/1\x00"+text(v, "sid")), secret[:24])
	check("announcement", bytes.Equal(announcement[:8], secret[24:]))

	seq, ts := number(v, "seq"), number(v, "ts")
	key := must(hkdf.Key(sha256.New, append(raw(v, "sessionSecret"), raw(v, "pairSecret")...), nil, "askee/markers/1/initiator", 32))
	var drawn []byte
	for epoch := uint64(0); epoch <= seq/256; epoch++ {
		drawn = make([]byte, 32+256*8)
		cipher.NewCTR(must(aes.NewCipher(key)), make([]byte, 16)).XORKeyStream(drawn, drawn)
		key = drawn[:32]
	}
	style := drawn[32+8*(seq%256):][:8]

	left := []byte{0, 1, 2, 3, 4, 5, 6, 7}
	var order []byte
	for number := uint64(binary.BigEndian.Uint32(style)) % 40320; len(left) > 0; {
		n := uint64(len(left))
		chosen := number % n
		order = append(order, left[chosen])
		left = append(left[:chosen], left[chosen+1:]...)
		number /= n
	}
	sections, message := map[byte][]byte{}, raw(v, "sections")
	for _, expected := range order {
		end := 5 + int(binary.BigEndian.Uint32(message[1:]))
		check("order", message[0] == expected)
		sections[message[0]], message = message[5:end], message[end:]
	}
	check("nothing more", len(message) == 0)
	check("type and body", string(sections[0]) == text(v, "type") && bytes.Equal(sections[3], raw(v, "body")))
	check("mode, told", sections[5][0] == 0 && bytes.Equal(sections[6], raw(v, "told")))
	check("padding", len(sections[7]) == []int{0, 24, 48, 96}[style[4]&3])
	shown := binary.BigEndian.Uint64(append([]byte{0, 0}, sections[4]...))
	check("precision", (shown%10 == 0) == (style[4]&4 != 0))
	check("timing", (shown > ts) == (style[4]&8 != 0))
}

func main() {
	var v any
	if err := json.Unmarshal(must(os.ReadFile(os.Args[1])), &v); err != nil {
		panic(err)
	}
	for _, node := range at(v, "nodes").([]any) {
		check("node id", bytes.Equal(publicKey(text(node, "id")), raw(node, "publicKey")))
	}
	mesh(v)
	documents(v)
	session(at(v, "session"))
	behavior(at(v, "behavior"))
	fmt.Printf("%d checks\n", checked)
}
