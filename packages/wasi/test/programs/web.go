// Serves words as JSON and requests them itself, so its network traffic stays inside the program.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
)

func main() {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		panic(err)
	}
	http.HandleFunc("GET /words/{least}", func(out http.ResponseWriter, request *http.Request) {
		counts := map[string]int{}
		for _, word := range strings.Fields(string(text)) {
			if len(word) >= len(request.PathValue("least")) {
				counts[word]++
			}
		}
		out.Header().Set("Content-Type", "application/json")
		json.NewEncoder(out).Encode(counts)
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	go http.Serve(listener, nil)
	show(http.Get("http://" + listener.Addr().String() + "/words/xxx"))
	// Addresses outside the program.
	for _, address := range os.Args[2:] {
		show(http.Get(address))
	}
}

func show(answer *http.Response, err error) {
	if err != nil {
		fmt.Println(err)
		return
	}
	defer answer.Body.Close()
	fmt.Println(answer.Status, answer.Header.Get("Content-Type"))
	io.Copy(os.Stdout, answer.Body)
}
