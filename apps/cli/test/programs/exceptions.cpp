// Exceptions from the program and from the library, also across threads.
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <string>

struct Noisy {
  ~Noisy() { std::cout << "unwound\n"; }
};

int main(int argc, char **) {
  try {
    Noisy noisy;
    std::stoi("none");
  } catch (const std::invalid_argument &) {
    std::cout << "invalid\n";
  }
  std::promise<int> question;
  auto answer = std::async(std::launch::async, [&] {
    Noisy noisy;
    throw std::runtime_error("asked " + std::to_string(question.get_future().get()));
  });
  answer.wait_for(std::chrono::milliseconds(1));
  question.set_value(6);
  try {
    answer.get();
  } catch (const std::exception &error) {
    std::cout << error.what() << '\n';
  }
  std::ofstream("made.txt") << 1.5;
  std::cout << std::filesystem::file_size("made.txt") << std::endl;
  if (argc > 1) throw std::logic_error("nobody catches this");
}
