package main

import (
	"fmt"
	"os"
)

func main() {
	os.Unsetenv("REMOVED")
	os.Setenv("OWN", "1")
	for _, name := range []string{"SENT", "SEN", "UNSENT", "REMOVED", "OWN", "TERM"} {
		value, isSet := os.LookupEnv(name)
		if !isSet {
			value = "-"
		}
		fmt.Print(value, " ")
	}
}
